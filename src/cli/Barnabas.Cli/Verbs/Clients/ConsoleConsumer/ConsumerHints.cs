using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Options;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer;

/// <summary>Says why a console consumer prints nothing, if the reason is likely to be a mistake. Runs beside the consumer, and changes nothing.</summary>
internal sealed class ConsumerHints(VerbContext context, ConsoleConsumerOptions all, OptionSet options)
{
    public async Task RunAsync(ClientEnvironment environment, Func<bool> isIdle, CancellationToken stop)
    {
        if (context.StallWarningDelay is not { } delay)
            return;
        try
        {
            var waiting = Task.Delay(delay, context.Time, stop);
            var settings = AdminClientOptions.Parse(LoginFile.Complete(all.ConsumerProperties(options)));
            await using var admin = new AdminClient(settings, environment with { LoggerFactory = NullLoggerFactory.Instance });
            if (options.ValueOf(all.Topic) is not { } topic)
            {
                await waiting;
                var pattern = new TopicFilter(options.Required(all.Include));
                var topics = await admin.ListTopicsAsync(cancellationToken: stop);
                context.WriteHint(isIdle() && !topics.Any(listing => pattern.Allows(listing.Name, false)) ? Hints.UnmatchedPattern : null);
                return;
            }

            // The offsets are read first, before this consumer commits its own.
            var group = all.GroupOf(options);
            var resumes = group is not null && await HasOffsetsAsync(admin, group, topic, stop);
            context.WriteHint(resumes && all.IsFromBeginning(options) ? Hints.CommittedOffsets : null);
            await waiting;
            if (isIdle() && await ExplainAsync(admin, topic, group, resumes, stop) is { } hint && isIdle())
                context.WriteHint(hint);
        }
        catch (Exception error) when (error is KafkaException or HostException or OperationCanceledException)
        {
            // A hint is optional, and the consumer reports the failures that affect it.
        }
    }

    private static async Task<bool> HasOffsetsAsync(AdminClient admin, string group, string topic, CancellationToken stop)
    {
        var groups = await admin.ListGroupOffsetsAsync(
            new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = null },
            cancellationToken: stop
        );
        return groups[group].Error is null && groups[group].Value.Any(entry => entry.Key.Topic == topic && entry.Value?.Offset > 0);
    }

    private async Task<string?> ExplainAsync(AdminClient admin, string topic, string? group, bool resumes, CancellationToken stop)
    {
        var count = (await admin.DescribeTopicsAsync([topic], cancellationToken: stop))[topic].Value.Partitions.Count;
        var single = options.Has(all.Partition) ? options.IntOf(all.Partition) : (int?)null;
        if (single >= count)
            return Hints.MissingPartition(topic, count);
        if (
            group is not null
            && (await admin.DescribeConsumerGroupsAsync([group], cancellationToken: stop))[group] is { Error: null, Value.Members.Count: var members }
            && members > count
        )
            return Hints.IdleMembers(members, count);

        var (first, end) = (await SumAsync(OffsetSpec.Earliest), await SumAsync(OffsetSpec.Latest));
        if (end == 0)
        {
            var others = (await admin.ListTopicsAsync(cancellationToken: stop)).Select(listing => listing.Name).Where(name => name != topic);
            return Suggestions.Nearest(topic, others) is { } similar ? Hints.EmptyTopic(topic, similar) : null;
        }

        if (first == end || resumes || all.IsFromBeginning(options))
            return null;
        var offset = single is null ? ConsoleConsumerOptions.Latest : all.Offset(options);
        return offset == ConsoleConsumerOptions.Latest && all.ConsumerProperties(options)["auto.offset.reset"] == "latest" ? Hints.OnlyNewRecords(topic)
            : offset >= 0 && (offset < first || offset > end) ? Hints.OffsetOutOfRange(first, end)
            : null;

        async Task<long> SumAsync(OffsetSpec spec)
        {
            var specs = Enumerable.Range(single ?? 0, single is null ? count : 1).ToDictionary(index => new TopicPartition(topic, index), _ => spec);
            return (await admin.ListOffsetsAsync(specs, cancellationToken: stop)).Values.Sum(outcome => outcome.Value.Offset);
        }
    }
}
