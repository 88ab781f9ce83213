namespace Barnabas.Client.Stores;

/// <summary>Chooses the additional replicas of an internal topic that was created on too few brokers, for the brokers' topics and the services'.</summary>
internal static class ReplicaLists
{
    /// <summary>
    /// Adds brokers to a replica list until it reaches the replication factor. Prefers racks that have no replica yet, and uses the partition number to spread
    /// the new replicas across brokers.
    /// </summary>
    public static List<int> Extend(int partition, IEnumerable<int> replicas, int replicationFactor, IEnumerable<int> brokers, Func<int, string?> rackOf)
    {
        List<int> extended = [.. replicas];
        List<int> candidates = [.. brokers.Except(extended)];
        while (extended.Count < replicationFactor && candidates.Count > 0)
        {
            var otherRacks = candidates.FindAll(broker => extended.TrueForAll(replica => rackOf(replica) != rackOf(broker)));
            var choices = otherRacks.Count > 0 ? otherRacks : candidates;
            var chosen = choices[partition % choices.Count];
            extended.Add(chosen);
            candidates.Remove(chosen);
        }
        return extended;
    }
}
