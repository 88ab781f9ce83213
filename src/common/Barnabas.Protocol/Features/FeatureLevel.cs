namespace Barnabas.Protocol.Features;

/// <summary>One level of a feature.</summary>
/// <param name="Level">Its number.</param>
/// <param name="BootstrapVersion">The metadata version from which new clusters default to this level.</param>
/// <param name="Needs">The levels of other features that it requires.</param>
public sealed record FeatureLevel(short Level, MetadataVersion BootstrapVersion, IReadOnlyList<KeyValuePair<string, short>> Needs);
