using System.Globalization;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Mirror.Migration.Copying;

/// <summary>The latest run of a mirror. A run that was killed still counts as running.</summary>
internal sealed record RunRecord(string Id, int Tasks, bool IsRunning);

/// <summary>
/// The state of one direction of a migration, in a compacted topic on its target: the latest run under the key <c>run</c>, and a claim under
/// <c>topic:NAME</c> for each topic. Values are fields separated by spaces. Not thread-safe.
/// </summary>
internal sealed class MigrationLedger(MigrationCluster origin, MigrationCluster destination) : IAsyncDisposable
{
    private const string RunKey = "run";
    private const string ClaimPrefix = "topic:";
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, TopicClaim> _claims = [];
    private Consumer<byte[]?, byte[]?>? _consumer;
    private long _position;

    /// <summary>The origin's name in the internal topics. It depends on the cluster ID, so the addresses can change between runs.</summary>
    public string Alias { get; } =
        "migration-" + string.Concat(origin.Description.ClusterId.Take(100).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'));

    public string Topic => $"mm2-state.{Alias}.internal";

    public RunRecord? Run { get; private set; }

    public IReadOnlyDictionary<string, TopicClaim> Claims => _claims;

    /// <summary>Reads the records that were added since the last call. A missing topic is an empty ledger.</summary>
    public async Task RefreshAsync(CancellationToken stop)
    {
        if (_consumer is null && !(await destination.Admin.ListTopicsAsync(cancellationToken: stop)).Any(topic => topic.Name == Topic))
            return;
        var partition = new TopicPartition(Topic, 0);
        var range = await destination.ReadOffsetsAsync(partition, stop);
        _consumer ??= destination.CreateConsumer();
        _position = Math.Max(_position, range.Start);
        if (_position >= range.End)
            return;
        _consumer.Assign([partition]);
        _consumer.Seek(partition, _position);
        var time = destination.Environment.Time;
        for (var begin = time.GetTimestamp(); _position < range.End; )
        {
            if (time.GetElapsedTime(begin) > ReadTimeout)
                throw new KafkaTimeoutException($"Timed out reading {Topic} from {destination.Address}.");
            foreach (var record in await _consumer.PollAsync(TimeSpan.FromMilliseconds(100), stop))
                Apply(record);
            _position = await _consumer.PositionAsync(partition, cancellationToken: stop);
        }

        // Otherwise the consumer would keep fetching.
        _consumer.Assign([]);
    }

    public async Task CreateAsync(CancellationToken stop)
    {
        var topic = new NewTopic
        {
            Name = Topic,
            PartitionCount = 1,
            ReplicationFactor = (short)Math.Min(3, await destination.CountBrokersAsync(stop)),
            Configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" },
        };
        var outcome = (await destination.Admin.CreateTopicsAsync([topic], cancellationToken: stop))[Topic];
        if (outcome.Error?.ErrorCode != ErrorCode.TopicAlreadyExists)
            destination.Require(outcome, $"create topic {Topic}");
    }

    public async Task WriteAsync(RunRecord run, CancellationToken stop)
    {
        await WriteAsync([(RunKey, $"{run.Id} {run.Tasks} {run.IsRunning}")], stop);
        Run = run;
    }

    public async Task WriteAsync(IReadOnlyDictionary<string, TopicClaim> claims, CancellationToken stop)
    {
        await WriteAsync([.. claims.Select(claim => (ClaimPrefix + claim.Key, Format(claim.Value)))], stop);
        foreach (var (topic, claim) in claims)
            _claims[topic] = claim;
    }

    public ValueTask DisposeAsync() => _consumer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string Format(TopicClaim claim) => $"{claim.SourceId} {claim.TargetId} {claim.Generation} {claim.WasUnused}";

    private async Task WriteAsync(List<(string Key, string Value)> records, CancellationToken stop)
    {
        var options = ProducerOptions.Parse(
            new Dictionary<string, string>(destination.Properties.Where(pair => pair.Key != "transactional.id")) { ["acks"] = "all" }
        );
        await using var producer = new Producer<byte[]?, byte[]?>(options, Serializers.ByteArray, Serializers.ByteArray, destination.Environment);
        await Task.WhenAll(
            records.ConvertAll(async record =>
                await producer.ProduceAsync(new(Topic, Encoding.UTF8.GetBytes(record.Key), Encoding.UTF8.GetBytes(record.Value)), stop)
            )
        );
    }

    private void Apply(in ConsumeResult<byte[]?, byte[]?> record)
    {
        var key = Encoding.UTF8.GetString(record.Key ?? []);
        try
        {
            if (Encoding.UTF8.GetString(record.Value ?? []).Split(' ') is not [var first, var second, var third, .. var rest])
                throw new FormatException("It has fewer than three fields.");
            if (key == RunKey)
                Run = new(first, int.Parse(second, CultureInfo.InvariantCulture), bool.Parse(third));
            else if (key.StartsWith(ClaimPrefix, StringComparison.Ordinal))
                _claims[key[ClaimPrefix.Length..]] = new(
                    Uuid.Parse(first),
                    Uuid.Parse(second),
                    int.Parse(third, CultureInfo.InvariantCulture),
                    rest is [var fourth, ..] && bool.Parse(fourth)
                );
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException)
        {
            throw new HostException($"The record at offset {record.Offset} of {Topic} on {destination.Address} is invalid: {error.Message}");
        }
    }
}
