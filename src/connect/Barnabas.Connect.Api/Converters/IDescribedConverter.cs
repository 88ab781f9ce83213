using Barnabas.Connect.Config;

namespace Barnabas.Connect.Converters;

/// <summary>A converter that describes its settings to the REST API.</summary>
internal interface IDescribedConverter
{
    ConfigDef Config { get; }
}
