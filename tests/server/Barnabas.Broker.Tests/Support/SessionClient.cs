using System.Globalization;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Support;

/// <summary>A consumer's side of a fetch session. It sends only its changes, and remembers the last reported state of each partition.</summary>
internal sealed class SessionClient(RawClient raw) : IAsyncDisposable
{
    private const short Version = 12;

    private readonly Dictionary<TopicPartition, long> _sent = [];
    private int _epoch;

    public int SessionId { get; private set; }

    /// <summary>The fetch offset of each partition. The test changes them between fetches.</summary>
    public Dictionary<TopicPartition, long> Offsets { get; } = [];

    public Dictionary<TopicPartition, PartitionView> View { get; } = [];

    public sbyte Isolation { get; set; }

    public string Rack { get; set; } = "";

    /// <summary>The number of partitions in the last response.</summary>
    public int Reported { get; private set; }

    public async Task FetchAsync(int maxWaitMs = 0, int minBytes = 1, int maxBytes = 1 << 20)
    {
        var request = Request(Offsets.Where(pair => !_sent.Contains(pair)), maxBytes);
        (request.SessionId, request.SessionEpoch, request.MaxWaitMs, request.MinBytes) = (SessionId, _epoch++, maxWaitMs, minBytes);
        foreach (var forgotten in _sent.Keys.Except(Offsets.Keys))
        {
            request.ForgottenTopicsData.Add(new() { Topic = forgotten.Topic, Partitions = [forgotten.Partition] });
            View.Remove(forgotten);
        }
        _sent.Clear();
        foreach (var (partition, offset) in Offsets)
            _sent[partition] = offset;

        var response = await raw.CallAsync(request, Version);

        Assert.Equal(ErrorCode.None, response.ErrorCode);
        SessionId = response.SessionId;
        // A partition that the response omits has no records, and is otherwise unchanged.
        foreach (var (partition, view) in View.ToList())
            View[partition] = view with { Batches = "", PreferredReplica = -1 };
        var reported = ViewOf(response);
        Reported = reported.Count;
        foreach (var (partition, view) in reported)
            View[partition] = view;
    }

    public async Task<Dictionary<TopicPartition, PartitionView>> FetchWithoutSessionAsync() => ViewOf(await raw.CallAsync(Request(Offsets, 1 << 20), Version));

    /// <summary>Moves the fetch offsets past the records of the last response.</summary>
    public void Consume()
    {
        foreach (var (partition, view) in View.Where(pair => pair.Value.Batches.Length > 0))
            Offsets[partition] = long.Parse(view.Batches.Split('-')[^1], CultureInfo.InvariantCulture) + 1;
    }

    public ValueTask DisposeAsync() => raw.DisposeAsync();

    private FetchRequest Request(IEnumerable<KeyValuePair<TopicPartition, long>> offsets, int maxBytes) =>
        new()
        {
            ReplicaId = -1,
            MaxBytes = maxBytes,
            IsolationLevel = Isolation,
            RackId = Rack,
            SessionEpoch = -1,
            Topics =
            [
                .. offsets.Select(pair => new FetchRequest.FetchTopic
                {
                    Topic = pair.Key.Topic,
                    Partitions =
                    [
                        new()
                        {
                            Partition = pair.Key.Partition,
                            FetchOffset = pair.Value,
                            PartitionMaxBytes = 1 << 20,
                        },
                    ],
                }),
            ],
        };

    private static Dictionary<TopicPartition, PartitionView> ViewOf(FetchResponse response) =>
        response
            .Responses.SelectMany(topic => topic.Partitions, (topic, data) => (new TopicPartition(topic.Topic, data.PartitionIndex), PartitionView.Of(data)))
            .ToDictionary();
}

/// <summary>The state of a partition as a fetch response reports it. Batches are listed by their offset ranges.</summary>
internal sealed record PartitionView(ErrorCode Error, long HighWatermark, long LastStableOffset, long LogStartOffset, int PreferredReplica, string Batches)
{
    public static PartitionView Of(FetchResponse.PartitionData data)
    {
        List<string> batches = [];
        foreach (var batch in Protocol.Records.RecordBatches.EnumerateComplete(data.Records ?? default))
            batches.Add($"{batch.BaseOffset}-{batch.LastOffset}");
        return new(data.ErrorCode, data.HighWatermark, data.LastStableOffset, data.LogStartOffset, data.PreferredReadReplica, string.Join(' ', batches));
    }
}
