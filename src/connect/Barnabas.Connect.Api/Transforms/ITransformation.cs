using Barnabas.Connect.Config;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Transforms;

/// <summary>A single message transform (KIP-66). Each task has its own instance, and calls to it do not overlap.</summary>
public interface ITransformation
{
    /// <summary>The configuration definition.</summary>
    ConfigDef Config { get; }

    /// <summary>Called once before use.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">A value is not valid.</exception>
    void Configure(IReadOnlyDictionary<string, string> configs);

    /// <summary>Returns the transformed record, or null to drop it.</summary>
    /// <exception cref="Data.DataException">The record cannot be transformed.</exception>
    ConnectRecord? Apply(ConnectRecord record);
}
