namespace Barnabas.Connect.Plugins;

/// <summary>
/// Marks an extension of a connector, such as a JDBC dialect provider. The worker creates one instance of each public implementation in
/// <c>plugin.path</c> that has a parameterless constructor. All connectors and tasks share that instance, so it must be thread-safe.
/// </summary>
#pragma warning disable CA1040 // Each connector defines the members of its own extensions.
public interface IConnectorExtension;
#pragma warning restore CA1040

/// <summary>A connector that accepts extensions.</summary>
public interface IExtensibleConnector
{
    /// <summary>Called after construction and before any other member, if the worker has extensions. The connector selects the types that it knows.</summary>
    void UseExtensions(IReadOnlyList<IConnectorExtension> extensions);
}
