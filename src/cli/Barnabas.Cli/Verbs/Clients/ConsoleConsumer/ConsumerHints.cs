using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Operations.Diagnostics;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>
/// Explains why a console consumer prints nothing, or only some records. It adds the mistakes in the command line to the causes that <see cref="Diagnoser"/>
/// finds. Runs alongside the consumer, and changes nothing.
/// </summary>
internal sealed class ConsumerHints(VerbContext context, ConsoleConsumerOptions all, ArgumentSet options, Func<bool> isIdle)
{
    // A dead member or a forgotten transaction shows only after some seconds. A consumer that runs for days must not keep querying the cluster.
    private const int Observations = 3;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private static readonly Cause[] Always =
    [
        Cause.SharedConsoleGroup,
        Cause.DifferentApplications,
        Cause.DifferentSubscriptions,
        Cause.OffsetAfterEnd,
        Cause.BelowMinIsr,
        Cause.PartitionOffline,
        Cause.PendingOffsets,
    ];
    private static readonly Cause[] IfReadCommitted =
    [
        Cause.OpenTransaction,
        Cause.LongTransaction,
        Cause.HangingTransaction,
        Cause.UnlistedTransaction,
        Cause.UnidentifiedTransaction,
    ];
    private static readonly Cause[] IfIdle =
    [
        Cause.SimilarTopic,
        Cause.RecordsDeleted,
        Cause.WritesRejected,
        Cause.PermissionDenied,
        Cause.DeadMember,
        Cause.BusyMember,
        Cause.RebalanceWaiting,
        Cause.IdleMembers,
        Cause.UnassignedTopic,
    ];

    private readonly HashSet<Cause> _reported = [];

    public async Task RunAsync(ClientEnvironment environment, CancellationToken stop)
    {
        if (context.StallWarningDelay is not { } delay)
            return;
        try
        {
            var waiting = Task.Delay(delay, context.Time, stop);
            var settings = AdminClientOptions.Parse(LoginFile.Complete(all.ConsumerProperties(options)));
            await using var admin = new AdminClient(settings, environment with { LoggerFactory = NullLoggerFactory.Instance });
            var reader = new DiagnosisReader(admin, context.Time, RequestTimeout);
            var (group, topic) = (all.GroupOf(options), options.ValueOf(all.Topic));

            // The offsets are read first, before this consumer commits its own.
            var start = group is not null && topic is not null ? Diagnoser.Diagnose(await reader.ReadConsumerAsync(group, [topic], TimeSpan.Zero, stop)) : null;
            var resumes = start?.Offsets.Any(partition => partition.Committed > 0) == true;
            context.WriteHint(resumes && all.IsFromBeginning(options) ? Hints.CommittedOffsets(topic!) : null);
            Report(start?.Findings.Where(finding => finding.Cause == Cause.OffsetAfterEnd) ?? []);
            await waiting;

            List<string> topics = topic is null ? await MatchAsync(admin, options.Required(all.Include), stop) : [topic];
            context.WriteHint(topics.Count == 0 && isIdle() ? Hints.UnmatchedPattern : null);
            for (var count = 0; count <= Observations && topics.Count > 0 && (count == 0 || group is not null || IsReadCommitted || isIdle()); count++)
            {
                var snapshot = await reader.ReadConsumerAsync(group, topics, count == 0 ? TimeSpan.Zero : DiagnosisReader.DefaultWindow, stop);
                if (count == 0 && isIdle() && topic is not null && snapshot.Topics is [{ IsComplete: true } facts])
                    context.WriteHint(ExplainOptions(facts, resumes));
                Report(Diagnoser.Diagnose(snapshot).Findings);
            }
        }
        catch (Exception error) when (error is KafkaException or HostException or OperationCanceledException)
        {
            // A hint is optional, and the consumer reports the failures that affect it.
        }
    }

    private bool IsReadCommitted => all.ConsumerProperties(options).GetValueOrDefault("isolation.level") == "read_committed";

    private void Report(IEnumerable<Explanation> findings)
    {
        foreach (var finding in findings.Where(one => Concerns(one.Cause) && _reported.Add(one.Cause)))
            context.WriteHint(finding.ToString());
    }

    private bool Concerns(Cause cause) =>
        Always.Contains(cause) || (IfIdle.Contains(cause) && isIdle()) || (IfReadCommitted.Contains(cause) && IsReadCommitted);

    public static async Task<List<string>> MatchAsync(AdminClient admin, string include, CancellationToken stop)
    {
        var pattern = new TopicFilter(include);
        return [.. (await admin.ListTopicsAsync(cancellationToken: stop)).Select(listing => listing.Name).Where(name => pattern.Allows(name, false))];
    }

    private string? ExplainOptions(TopicFacts topic, bool resumes)
    {
        var single = options.IntOrNull(all.Partition);
        if (single >= topic.Partitions.Count)
            return Hints.MissingPartition(topic.Name, topic.Partitions.Count);
        var logs = topic.Partitions.Where(partition => single is null || partition.Id.Partition == single).Select(partition => partition.Latest!).ToList();
        var (first, end) = (logs.Sum(log => log.Start), logs.Sum(log => log.End));
        if (first == end || resumes || all.IsFromBeginning(options) || options.Has(all.Since) || options.Has(all.Until))
            return null;
        var offset = single is null ? ConsoleConsumerOptions.Latest : all.Offset(options);
        return offset == ConsoleConsumerOptions.Latest && all.ConsumerProperties(options)["auto.offset.reset"] == "latest" ? Hints.OnlyNewRecords(topic.Name)
            : offset >= 0 && (offset < first || offset > end) ? Hints.OffsetOutOfRange(first, end)
            : null;
    }
}
