using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Converters;

/// <summary>A converter that uses a schema registry, and describes its settings to the worker.</summary>
[Experimental(Experiments.ConnectorHooks)]
public interface IDescribedConverter
{
    /// <summary>The converter's configuration keys.</summary>
    ConfigDef Config { get; }

    /// <summary>A warning if the configured converter would block a source's schema evolution; otherwise null.</summary>
    string? SourceWarning { get; }
}
