namespace Barnabas.Testing.Worlds;

/// <summary>The roles and disks of the nodes of a <see cref="SimulatedCluster"/>.</summary>
/// <param name="DedicatedControllers">The number of controller-only nodes. If 0, every broker is also a controller.</param>
/// <param name="LogDirs">The log directories of each broker. Each is a separate disk.</param>
/// <param name="MetadataLogDir">The directory of the metadata log: one of <paramref name="LogDirs"/>, or another disk.</param>
internal sealed record ClusterLayout(int DedicatedControllers, IReadOnlyList<string> LogDirs, string MetadataLogDir)
{
    internal const int FirstControllerId = 101;
}
