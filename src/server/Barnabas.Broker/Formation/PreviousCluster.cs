namespace Barnabas.Broker.Formation;

/// <summary>The cluster that a node's log directories held at its last start. If they are empty now, their disk may not be mounted.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="RecordPath">The file that records it, outside the log directories.</param>
internal sealed record PreviousCluster(string ClusterId, string RecordPath)
{
    /// <summary>Returns the reason why the node does not create a new cluster, with the remedies.</summary>
    public string Explain(string metadataLogDir) =>
        $"{metadataLogDir} is empty, but it held the data of cluster {ClusterId} at the node's last start, so it is not formatted automatically. "
        + "If its disk is not mounted, mount it. If the data is lost, restore it (docs/recovery.md). "
        + $"To create a new, empty cluster instead, delete {RecordPath} and restart the node.";
}
