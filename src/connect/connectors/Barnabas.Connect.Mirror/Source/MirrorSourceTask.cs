using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Replicates the records of its partitions. It only composes the reader, the journal and their background jobs.</summary>
internal sealed class MirrorSourceTask : SourceTask
{
    private static readonly TimeSpan EndOffsetsInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TopicIdsInterval = TimeSpan.FromMinutes(1);

    private FlowSession? _session;
    private SourceReader _reader = null!;
    private MirrorJournal _journal = null!;
    private OffsetIndexSetup _index = null!;
    private TargetAvailability _target = null!;
    private LoopDetector _loops = null!;
    private Action<string?> _waitsFor = null!;
    private IReadOnlyList<SourceRecord> _startOffsets = [];
    private bool _hasPolled;

    internal override bool ProducesBytes => true;

    internal override IDeliveryJournal Journal => _journal;

    internal override IReadOnlyList<SourceRecord> StartOffsets => _startOffsets;

    public override async Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        var config = new FlowConfig(MirrorKeys.Source, configs);
        var session = _session = new FlowSession(config, context.ClientEnvironment, context.Warns, context.Logger);
        List<ReplicatedPartition> partitions =
        [
            .. ConfigValue
                .SplitList(configs.GetValueOrDefault(MirrorSourceConnector.AssignmentKey, ""))
                .Select(text => new ReplicatedPartition(config, Parse(text))),
        ];
        var syncs = config.UsesOffsetSyncs ? session.Own(new OffsetSyncWriter(session)) : null;
        _journal = new MirrorJournal(session, syncs, context.IsExactlyOnce);
        var forwarding = config.Values.GetBoolean(MirrorKeys.ForwardsBatches) ? context.Forwarding : null;
        _reader = session.Own(new SourceReader(session, partitions, _journal, forwarding));
        _index = new OffsetIndexSetup(session, partitions, _journal);
        _target = new TargetAvailability(session, partitions, _journal, _index);
        (_loops, _waitsFor) = (new LoopDetector(session, partitions), context.WaitsFor);

        await VerifyTargetAsync(context, cancellationToken);
        var stored = await context.Offsets.ReadAsync([.. partitions.Select(partition => partition.SourcePartition)], cancellationToken);
        LossHistory.Restore(partitions, stored, session.Warnings);
        _startOffsets = await session.Jobs.RetryAsync(
            "find the start offsets",
            token => _reader.Seeker.SeekAsync(stored, token),
            context.WaitsFor,
            cancellationToken
        );

        // Checked before this flow announces itself, so that it does not stop the opposite flow at that flow's next restart.
        var looping = await ExcludeLoopsAsync(cancellationToken);
        await _index.StartAsync(partitions.Except(looping), TopicIdsInterval, context.WaitsFor, cancellationToken);
        await _target.StartAsync(context.WaitsFor, cancellationToken);
        _target.Apply(_reader.Paused);
        SourceMetrics.Register(context.Metrics, config, partitions, _reader.Lag.LagOf);
        session.Jobs.Repeat("list the source's end offsets", EndOffsetsInterval, _reader.Lag.RefreshEndOffsetsAsync);
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        // By now, the journal has announced this flow. Of two opposite flows that start together, at least one therefore sees the other.
        if (!_hasPolled)
            await ExcludeLoopsAsync(cancellationToken);
        _hasPolled = true;
        await _index.RefreshAfterRegressionAsync(cancellationToken);
        _target.Apply(_reader.Paused);
        return await _reader.PollAsync(cancellationToken);
    }

    public override Task StopAsync() => _session?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    // The worker's producer writes the records, and target.cluster.* does not configure it. On the source cluster, it could feed the task its own output.
    private async Task VerifyTargetAsync(SourceTaskContext context, CancellationToken cancellationToken)
    {
        var target = await _session!.Jobs.RetryAsync(
            "describe the target cluster",
            token => _session.Target.Client.DescribeClusterAsync(cancellationToken: token),
            context.WaitsFor,
            cancellationToken
        );
        if (await context.FindClusterId(cancellationToken) is { } written && written != target.ClusterId)
        {
            throw new ConnectException(
                $"The worker writes to cluster {written}, but {_session.Config.Target.ServersKey} is cluster {target.ClusterId}. "
                    + "Run the worker on the target cluster, or set producer.override.bootstrap.servers."
            );
        }
    }

    private async Task<IReadOnlyCollection<ReplicatedPartition>> ExcludeLoopsAsync(CancellationToken cancellationToken)
    {
        var looping = await _session!.Jobs.RetryAsync("check for replication loops", _loops.FindAsync, _waitsFor, cancellationToken);
        _reader.Paused.Add(PauseReason.ReplicationLoop, looping.Select(partition => partition.Source));
        return looping;
    }

    private static TopicPartition Parse(string text) =>
        text.LastIndexOf('-') is > 0 and var dash && int.TryParse(text.AsSpan(dash + 1), CultureInfo.InvariantCulture, out var partition)
            ? new TopicPartition(text[..dash], partition)
            : throw new ConfigException(MirrorSourceConnector.AssignmentKey, text, "Expected TOPIC-PARTITION");
}
