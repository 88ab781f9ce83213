using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.State;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>Replicates the records of its partitions. It only composes the reader, the journal, the lifecycle and their background jobs.</summary>
internal sealed class MirrorSourceTask : SourceTask
{
    private static readonly TimeSpan IndexInterval = TimeSpan.FromMinutes(1);

    private FlowSession? _session;
    private SourceReader _reader = null!;
    private MirrorJournal _journal = null!;
    private TargetAvailability _target = null!;
    private PartitionLifecycle _lifecycle = null!;
    private IReadOnlyList<SourceRecord> _startOffsets = [];

    public override bool ProducesBytes => true;

    public override IDeliveryJournal Journal => _journal;

    public override IReadOnlyList<SourceRecord> StartOffsets => _startOffsets;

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
        var bySource = partitions.ToDictionary(partition => partition.Source);
        var syncs = config.UsesOffsetSyncs ? session.Own(new OffsetSyncWriter(session)) : null;
        var (watch, writer) = (new HandoverWatch(session, partitions), new IndexWriter(session, config.Target));
        var forwarding = config.Values.GetBoolean(MirrorKeys.ForwardsBatches) ? context.Forwarding : null;
        _journal = new MirrorJournal(session, partitions, syncs, context.IsExactlyOnce);
        _reader = session.Own(new SourceReader(session, bySource, _journal, watch, forwarding, context.Memory));
        _target = new TargetAvailability(session, partitions, context.SetSendFailure);
        var admission = new PartitionAdmission(session, partitions, writer, watch, context.IsExactlyOnce) { IsIndexed = () => _journal.IsIndexed };
        _lifecycle = new PartitionLifecycle(session, context, partitions, _reader, _journal, admission);
        var reporter = session.Own(
            new FlowReporter(session, context.TaskNumber, partitions, _reader.Lag, writer)
            {
                DeferralOf = _target.DeferralOf,
                IsIndexed = () => _journal.IsIndexed,
            }
        );

        await VerifyTargetAsync(context, cancellationToken);
        var stored = await context.Offsets.ReadAsync([.. partitions.Select(partition => partition.SourcePartition)], cancellationToken);
        LossHistory.Restore(partitions, stored, session.Warnings);
        await new OffsetIndexSetup(session).StartAsync(_journal, IndexInterval, context.WaitsFor, cancellationToken);
        foreach (var (partition, offset) in partitions.Zip(stored))
            admission.Request(new(partition, partition.Stored = SourcePosition.Parse(offset), session.Time.GetTimestamp()));
        await session.Jobs.StartAsync("inspect the partitions", TimeSpan.FromMilliseconds(10), admission.RunAsync, context.WaitsFor, cancellationToken);
        session.Jobs.Repeat("check for handovers", config.Lease / 3, watch.CheckAsync);
        await _target.StartAsync(context.WaitsFor, cancellationToken);
        _startOffsets = _lifecycle.Advance();

        SourceMetrics.Register(context.Metrics, config, partitions, _reader.Lag.LagOf);
        session.Jobs.Repeat("list the source's end offsets", SourceLag.Interval, _reader.Lag.RefreshEndOffsetsAsync);
        session.Jobs.Repeat("report the state", config.Lease * 5 / 6, reporter.WriteAsync);
    }

    public override ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        _target.Apply(_reader.Paused);
        return _lifecycle.Advance() is { Count: > 0 } offsets ? new(offsets) : _reader.PollAsync(_lifecycle.IsBusy, cancellationToken);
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

    private static TopicPartition Parse(string text) =>
        text.LastIndexOf('-') is > 0 and var dash && int.TryParse(text.AsSpan(dash + 1), CultureInfo.InvariantCulture, out var partition)
            ? new TopicPartition(text[..dash], partition)
            : throw new ConfigException(MirrorSourceConnector.AssignmentKey, text, "Expected TOPIC-PARTITION");
}
