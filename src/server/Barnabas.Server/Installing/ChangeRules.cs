using Barnabas.Configuration.Brokers;

namespace Barnabas.Server.Installing;

/// <summary>The safety rules for a change of a node's settings. Each method lazily returns the violations, with their remedies.</summary>
/// <param name="host">The disks and the network.</param>
/// <param name="node">The new configuration.</param>
/// <param name="dropped">The keys whose rules the operator has waived.</param>
internal sealed class ChangeRules(IHostState host, NodeSettings node, IReadOnlyCollection<string> dropped)
{
    private const string Voters = "controller.quorum.voters";

    // The defaults of these settings delete data or grant access.
    private static readonly string[] ProtectedKeys = (
        "log.retention.ms log.retention.minutes log.retention.hours log.cleanup.policy log.cleaner.enable log.cleaner.delete.retention.ms "
        + "log.cleaner.min.compaction.lag.ms log.message.timestamp.type offsets.retention.minutes delete.topic.enable authorizer.class.name"
    ).Split(' ');

    // Even a failed start can place replicas in a new directory, register the node or vote.
    private static readonly string[] IrreversibleKeys = (
        $"log.dirs log.dir metadata.log.dir node.id broker.id process.roles {Voters} controller.quorum.bootstrap.servers zookeeper.connect"
    ).Split(' ');

    public IEnumerable<string> CheckStores() =>
        from key in node.Keys
        where key.EndsWith("ssl.keystore.location", StringComparison.Ordinal) || key.EndsWith("ssl.truststore.location", StringComparison.Ordinal)
        where node[key].StartsWith('/') && !node[key].Contains('$', StringComparison.Ordinal) && !host.Exists(node[key])
        select $"The configuration names {node[key]}, which does not exist.";

    /// <summary>Debian maps a host's own name to 127.0.1.1, where no other node could connect to it.</summary>
    public IEnumerable<string> CheckAddress(string address)
    {
        var name = HostOf(address);
        if (node.Voters.Count > 1 && name is not "" && node.Listeners.Any(listener => HostOf(listener.Address) == name) && host.ResolvesToLoopback(name))
            yield return $"{name} is a loopback address on this host. Correct /etc/hosts, or set ansible_host.";
    }

    /// <summary>Running the playbook without the usual --extra-vars must not turn off ACLs or shorten the retention.</summary>
    public IEnumerable<string> CheckOmitted(NodeSettings previous)
    {
        if (string.Join(' ', previous.Keys.Except(node.Keys)) is { Length: > 0 } keys)
        {
            yield return $"The variable properties is not set, but {previous.Path} has these additional settings: {keys}. "
                + "Set the variable as in earlier runs. To remove the settings, set it to {}.";
        }
    }

    /// <summary>Ansible replaces the whole variable properties, so it is easy to omit a setting.</summary>
    public IEnumerable<string> CheckProtected(NodeSettings previous)
    {
        var omitted = previous
            .Keys.Except(node.Keys)
            .Except(dropped)
            .Where(key => ProtectedKeys.Contains(key) || key.EndsWith("ssl.client.auth", StringComparison.Ordinal))
            .Select(key => $"{key}={previous[key]}")
            .ToList();
        if (!dropped.Contains("listeners") && UnauthenticatedAccess(node).Except(UnauthenticatedAccess(previous)).Any())
            omitted.Add($"listeners={previous["listeners"]} (the new listeners allow more unauthenticated access)");
        if (omitted.Count > 0)
        {
            yield return $"The new configuration omits settings of {previous.Path} that protect the data: {string.Join(' ', omitted)}. "
                + "Add them to the variable properties. To remove them, list their names in -e drop_properties=NAME,NAME.";
        }
    }

    /// <summary>Checks the quorum of a formatted node.</summary>
    public IEnumerable<string> CheckVoters(NodeSettings previous)
    {
        var (before, after) = (previous.Voters, node.Voters);
        var (oldIds, newIds) = (before.Select(voter => voter.Key).ToList(), after.Select(voter => voter.Key).ToList());
        // A dynamic quorum stores its voters' addresses, and needs a leader to update them. It ignores the list of voters.
        var moved = oldIds.Intersect(newIds).Where(id => !before[id].SequenceEqual(after[id])).ToList();
        if (moved.Count > 1 && !dropped.Contains(Voters) && host.HasDynamicQuorum(node.Directories[0], readsLog: true))
        {
            yield return $"The controller addresses of the nodes {string.Join(' ', moved)} would change at once, so the dynamic quorum could not elect a leader. "
                + $"Stop and change one host per run. If the addresses that the quorum has stored will still work, add -e drop_properties={Voters}.";
        }
        if (host.HasDynamicQuorum(node.Directories[0], readsLog: false))
            yield break;
        // If more than one voter changes, the old and the new voters can each elect a leader.
        const string Limit = "To run the playbook on some of the hosts, use --limit.";
        if (oldIds.Except(newIds).Count() + newIds.Except(oldIds).Count() > 1)
        {
            yield return $"The cluster's voters are the nodes {string.Join(' ', oldIds)}, but the inventory lists {string.Join(' ', newIds)}. "
                + $"Add one host per run, with -e replace_disk=HOST. {Limit}";
        }
        // A host that leaves the inventory keeps its old voters. Two such hosts could elect a second leader.
        foreach (var id in oldIds.Except(newIds).Where(id => before[id].Any(host.AcceptsConnections)))
            yield return $"Node {id} is a running voter, but the inventory does not list it. To remove it, run barnabas cluster decommission {id} first. {Limit}";
    }

    /// <summary>Checks a running node. After its restart, it could not reach the others, and the rolling restart would stop halfway.</summary>
    public IEnumerable<string> CheckListeners(NodeSettings previous)
    {
        foreach (var name in previous.PeerListeners.Where(HasChanged))
            yield return $"The address or security protocol of the listener {name} cannot change in a rolling restart. Run manage_kafka.sh stop first.";
        foreach (var name in node.PeerListeners.Where(name => previous.Voters.Count > 1 && HasChanged(name)))
            yield return $"The nodes cannot switch to the listener {name} before all of them have opened it. Add it in one run, and switch to it in the next.";

        bool HasChanged(string name) => previous.DescribeListener(name) != node.DescribeListener(name);
    }

    /// <summary>The first restarted node catches up normally. It rejects its followers only later, when it has become a leader.</summary>
    public IEnumerable<string> CheckReplicationAccess(NodeSettings? previous)
    {
        if (RestrictedPrincipal(node) is not { } principal || dropped.Contains("super.users"))
            yield break;
        // allow.everyone.if.no.acl.found does not apply once the cluster resource has any ACL.
        if (
            previous is { HasAuthorizer: true }
                ? principal == RestrictedPrincipal(previous) && (node.AllowsEveryone || !previous.AllowsEveryone)
                : node.AllowsEveryone
        )
            yield break;
        yield return $"The brokers replicate as {principal}, which super.users does not list. Add it. "
            + "If it is allowed ClusterAction on the cluster anyway, add -e drop_properties=super.users instead.";
    }

    /// <summary>Checks whether the configuration that a node was running with can be restored after a failed restart.</summary>
    public IEnumerable<string> CheckRollback(NodeSettings? previous)
    {
        if (previous is null)
            return ["The node has exited. Nothing was restored, because no running configuration was recorded."];
        if (previous.ToString() == node.ToString())
            return
            [
                "The node has exited, although its configuration is unchanged. Check the files that it names, and the unit's overrides. "
                    + "To return to an earlier release, install its archive.",
            ];
        return from key in IrreversibleKeys
            where !previous.List(key).SequenceEqual(node.List(key))
            select $"The node has exited. The previous configuration, {previous.Path}, was not restored, because reverting {key} could lose data.";
    }

    private static string HostOf(string address) => HostAndPort.TrySplit(address, out var name, out _) ? name : "";

    private static IEnumerable<(bool IsController, bool IsRemote)> UnauthenticatedAccess(NodeSettings settings) =>
        from listener in settings.Listeners
        where listener.Protocol == "PLAINTEXT"
        from isRemote in (bool[])[false, !HostAndPort.IsLoopback(HostOf(listener.Address))]
        select (listener.IsController, isRemote);

    // The inter-broker principal, if its replication depends on the ACLs.
    private static string? RestrictedPrincipal(NodeSettings settings) =>
        settings is { HasAuthorizer: true, Voters.Count: > 1, InterBrokerPrincipal: { } principal }
        && !settings["super.users"].Contains("${", StringComparison.Ordinal)
        && !settings["super.users"].Split(';', StringSplitOptions.TrimEntries).Contains(principal)
            ? principal
            : null;
}
