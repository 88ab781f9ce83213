using Barnabas.Connect.Errors;
using Barnabas.Connect.Herding.Running;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using OffsetEntry = System.Collections.Generic.KeyValuePair<
    System.Collections.Generic.IReadOnlyDictionary<string, object?>,
    System.Collections.Generic.IReadOnlyDictionary<string, object?>?
>;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>Reads, alters and resets the offsets of connectors (KIP-875). These requests delay no other request. Thread-safe.</summary>
internal sealed class OffsetRequests(
    PluginCatalog plugins,
    IConfigStore configs,
    ConnectWorker worker,
    SecretResolver secrets,
    ConfigWriter writer,
    HerderLoop loop,
    RequestScope requests,
    bool isExactlyOnce
)
{
    private const string NotLeader = "Only the leader can process external offsets modification requests";

    public Task<IReadOnlyList<OffsetEntry>> ReadAsync(string name, CancellationToken cancellationToken)
    {
        var config = configs.State.Find(name);
        return secrets.WithSecretsAsync<IReadOnlyList<OffsetEntry>>(config.Configs, async resolved =>
        {
            if (plugins.ConnectorOf(config.Configs)?.IsSource != false)
                return await ReadAsync(await worker.OffsetsForAsync(name, resolved, cancellationToken), cancellationToken);
            await using var group = new SinkGroupOffsets(worker, name, resolved.Resolved);
            return [.. (await group.ReadAsync(cancellationToken)).Select(SinkGroupOffsets.Format)];
        });
    }

    /// <summary>Alters the given offsets, or resets all offsets if <paramref name="offsets"/> is null. Returns the message for the response.</summary>
    public async Task<string> ModifyAsync(string name, IReadOnlyList<OffsetEntry>? offsets, CancellationToken cancellationToken)
    {
        writer.RequireLeader(NotLeader);

        // Another worker may have just resumed the connector.
        await configs.RefreshAsync(cancellationToken);
        var config = RequireStopped(name);
        var plugin = plugins.ConnectorOf(config.Configs) ?? throw new RestException(400, $"The plugin of connector {name} is not installed on this worker.");

        // A task that is still stopping would commit its offsets over the new ones. Workers stop their tasks before they join the next rebalance.
        _ = await loop.WaitUntilAsync((machine, view) => machine.IsSettled(name) && view.Assignment.ConfigOffset >= config.TasksOffset, cancellationToken);
        var isHandled = await secrets.WithSecretsAsync(config.Configs, resolved =>
            plugin.IsSource
                ? ModifySourceAsync(name, config, plugin, resolved, offsets, cancellationToken)
                : ModifySinkAsync(name, config, plugin, resolved.Resolved, offsets, cancellationToken)
        );
        var verb = offsets is null ? "reset" : "altered";
        return isHandled
            ? $"The offsets for this connector have been {verb} successfully"
            : $"The Connect framework-managed offsets for this connector have been {verb} successfully. However, if this connector manages offsets "
                + $"externally, they will need to be manually {verb} in the system that the connector uses.";
    }

    private static async Task<List<OffsetEntry>> ReadAsync(ProtectedOffsetStore store, CancellationToken cancellationToken)
    {
        var keys = new OffsetKeys();
        return
        [
            .. (await store.GetAllAsync(cancellationToken))
                .Select(entry => new OffsetEntry(store.Display(keys.Parse(entry.Key)!.Value.Partition), store.DisplayOffset(keys.Offset(entry.Value))))
                .Where(entry => !entry.Key.ContainsKey(SourceConnector.StateField)),
        ];
    }

    private async Task<bool> ModifySourceAsync(
        string name,
        ConnectorConfig config,
        ConnectorPlugin plugin,
        ConnectorSecrets resolved,
        IReadOnlyList<OffsetEntry>? requested,
        CancellationToken cancellationToken
    )
    {
        // A task on a paused or isolated worker must not commit offsets over the new ones.
        if (isExactlyOnce && configs.State.TaskCountRecords.TryGetValue(name, out var recorded))
            await worker.FenceAsync(name, resolved.Resolved, recorded, cancellationToken);
        var store = await worker.OffsetsForAsync(name, resolved, cancellationToken);
        var isReset = requested is null;
        requested ??= [.. (await ReadAsync(store, cancellationToken)).Select(entry => new OffsetEntry(entry.Key, null))];
        List<OffsetEntry> offsets;
        try
        {
            offsets = [.. requested.Select(entry => new OffsetEntry(store.Resolve(entry.Key), store.ResolveOffset(entry.Value)))];
        }
        catch (ConnectException error)
        {
            throw new RestException(400, error.Message);
        }

        var isHandled = await requests.CallPluginAsync(plugin, () => ((SourceConnector)plugin.Create()).AlterOffsets(resolved.Resolved, offsets));
        using var hold = await writer.HoldTasksAsync(name, () => Confirm(name, config), cancellationToken);
        var keys = new OffsetKeys();
        var records = offsets.Select(entry => KeyValuePair.Create(keys.Key(name, entry.Key), keys.Value(entry.Value))).ToList();

        // As in Apache Kafka, the offset of the null partition is not listed.
        var unlisted = keys.Key(name, null);
        if (isReset && (await store.GetAsync([unlisted], cancellationToken))[0] is not null)
            records.Add(new(unlisted, null));
        await store.ReplaceAsync(records, cancellationToken);
        return isHandled;
    }

    private async Task<bool> ModifySinkAsync(
        string name,
        ConnectorConfig config,
        ConnectorPlugin plugin,
        IReadOnlyDictionary<string, string> resolved,
        IReadOnlyList<OffsetEntry>? requested,
        CancellationToken cancellationToken
    )
    {
        await using var group = new SinkGroupOffsets(worker, name, resolved);
        var offsets = requested is not null
            ? SinkGroupOffsets.Parse(requested)
            : (await group.ReadAsync(cancellationToken)).ToDictionary(entry => entry.Key, _ => (long?)null);
        var isHandled = await requests.CallPluginAsync(plugin, () =>
            plugin.Create() is SinkConnector sink && (requested is null ? sink.ResetOffsets(resolved, offsets) : sink.AlterOffsets(resolved, offsets))
        );
        using var hold = await writer.HoldTasksAsync(name, () => Confirm(name, config), cancellationToken);
        await (requested is null ? group.ResetAsync(cancellationToken) : group.AlterAsync(offsets, cancellationToken));
        return isHandled;
    }

    // The connector's hook may have taken arbitrarily long.
    private void Confirm(string name, ConnectorConfig before)
    {
        if (!ReferenceEquals(RequireStopped(name).Tasks, before.Tasks))
            throw new RestException(409, $"Connector {name} was resumed or stopped again during this request. Its offsets were not modified.");
    }

    private ConnectorConfig RequireStopped(string name) =>
        configs.State.Find(name) is { Target: TargetState.Stopped, Tasks.Count: 0 } config
            ? config
            : throw new RestException(
                400,
                "Connectors must be in the STOPPED state before their offsets can be modified. This can be done for the specified connector by issuing a "
                    + $"'PUT' request to the '/connectors/{name}/stop' endpoint"
            );
}
