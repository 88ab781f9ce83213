using Barnabas.Connect.Config;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Predicates;

/// <summary>Selects the records that a transform applies to (KIP-585). Each task has its own instance, and calls to it do not overlap.</summary>
public interface IPredicate
{
    /// <summary>The configuration definition.</summary>
    ConfigDef Config { get; }

    /// <summary>Called once before use.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">A value is not valid.</exception>
    void Configure(IReadOnlyDictionary<string, string> configs);

    /// <summary>Whether the record matches.</summary>
    bool Test(ConnectRecord record);
}
