using Barnabas.Protocol;

namespace Barnabas.Client.Admin;

/// <summary>What a broker has seen of its clients. A DescribeCluster response has it in its <see cref="DiagnosticTag"/>.</summary>
/// <param name="Rejections">The recently rejected requests and connections.</param>
/// <param name="Consumers">The steps with which consumers have started.</param>
/// <param name="Traffic">The busiest clients of the requested topics.</param>
/// <param name="IsTrafficComplete">Whether the rates add up to all traffic of those topics on the broker.</param>
internal sealed record BrokerEvidence(
    IReadOnlyList<Rejection> Rejections,
    IReadOnlyList<ConsumerEvent> Consumers,
    IReadOnlyList<ClientTraffic> Traffic,
    bool IsTrafficComplete
)
{
    private const int MaxRequestBytes = 64 * 1024;

    /// <summary>Returns the tagged field of a request for the evidence, with the traffic of the given topics.</summary>
    public static List<RawTaggedField> Request(IReadOnlyList<string> topics) => DiagnosticTag.Write(writer => writer.WriteList(topics, writer.Write));

    /// <returns>The topics of a <see cref="Request"/>, or null if the request asks for no evidence.</returns>
    /// <exception cref="KafkaException">The field is malformed or too large.</exception>
    public static List<string>? ReadRequest(List<RawTaggedField>? fields) => DiagnosticTag.Read<List<string>>(fields, reader => reader.BaseStream.Length switch
            {
                0 => [],
                > MaxRequestBytes => throw new KafkaException(ErrorCode.InvalidRequest, $"The list of topics exceeds {MaxRequestBytes} bytes."),
                _ => reader.ReadList(reader.ReadString),
            });

    /// <returns>Null if the broker reports no evidence, or the principal lacks Describe on the cluster.</returns>
    public static BrokerEvidence? FromTags(List<RawTaggedField>? fields) => DiagnosticTag.Read<BrokerEvidence>(fields, reader =>
        {
            var rejections = reader.ReadList(() => Rejection.Read(reader));
            // During an upgrade, a broker may report only its rejections.
            return reader.BaseStream.Position == reader.BaseStream.Length
                ? new(rejections, [], [], IsTrafficComplete: false)
                : new(rejections, reader.ReadList(() => ConsumerEvent.Read(reader)), reader.ReadList(() => ClientTraffic.Read(reader)), reader.ReadBoolean());
        });

    public List<RawTaggedField> ToTags() =>
        DiagnosticTag.Write(writer =>
        {
            writer.WriteList(Rejections, one => one.Write(writer));
            writer.WriteList(Consumers, one => one.Write(writer));
            writer.WriteList(Traffic, one => one.Write(writer));
            writer.Write(IsTrafficComplete);
        });
}

/// <summary>The kind of a <see cref="ConsumerEvent"/>. The values are sent in responses.</summary>
internal enum ConsumerStep : byte
{
    /// <summary>The client looked for the group's coordinator.</summary>
    FoundGroup = 0,

    Joined = 1,

    /// <summary>A member read the group's committed offsets for the topic.</summary>
    ReadOffsets = 2,

    /// <summary>The client asked for the start of a partition that has records.</summary>
    SoughtStart = 3,

    /// <summary>The client asked for the end of a partition that has records.</summary>
    SoughtEnd = 4,

    /// <summary>The client asked for a topic that did not exist.</summary>
    MissedTopic = 5,

    /// <summary>The client asked for a topic that it may not describe.</summary>
    DeniedTopic = 6,
}

/// <summary>The first time that a connection took one of the steps with which a consumer starts.</summary>
/// <param name="Step">The step.</param>
/// <param name="Client">The client ID, principal and address, as in a <see cref="Rejection"/>.</param>
/// <param name="Group">The group, or an empty string if the step has none.</param>
/// <param name="Topic">The topic. It is empty if the step has none, the topic has been deleted, or the caller may not describe it.</param>
/// <param name="Offsets">For <see cref="ConsumerStep.ReadOffsets"/>, the sum of the offsets, or -1 if the group had none.</param>
/// <param name="AgeMs">The time since the step.</param>
internal sealed record ConsumerEvent(ConsumerStep Step, string Client, string Group, string Topic, long Offsets, long AgeMs)
{
    public static ConsumerEvent Read(BinaryReader reader) =>
        new((ConsumerStep)reader.ReadByte(), reader.ReadString(), reader.ReadString(), reader.ReadString(), reader.ReadInt64(), reader.ReadInt64());

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)Step);
        writer.Write(Client);
        writer.Write(Group);
        writer.Write(Topic);
        writer.Write(Offsets);
        writer.Write(AgeMs);
    }
}

/// <summary>The identity of a client, as a broker sees it. The client chooses its ID, so that is untrusted text.</summary>
internal sealed record ClientIdentity(string ClientId, string Principal, string Address)
{
    public override string ToString() => $"'{ClientId}' ({Principal} at {Address})";
}

/// <summary>The recent rate at which a client writes or reads a topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="IsProducer">False for a consumer.</param>
/// <param name="Client">The client, or null for the traffic that is not attributed to one.</param>
/// <param name="RecordsPerSecond">The records of a producer. A broker does not count those of a consumer.</param>
/// <param name="BytesPerSecond">The size of the batches.</param>
internal sealed record ClientTraffic(string Topic, bool IsProducer, ClientIdentity? Client, double RecordsPerSecond, double BytesPerSecond)
{
    private const int MaxClients = 10;

    /// <summary>Adds up the rates of each client, and keeps the busiest producers and consumers of each topic. The others become unidentified.</summary>
    public static List<ClientTraffic> Summarize(IEnumerable<ClientTraffic> rates)
    {
        var ranked = Add(rates).OrderBy(one => one.Client is null).ThenByDescending(one => one.BytesPerSecond).GroupBy(one => (one.Topic, one.IsProducer));
        var kept = ranked.SelectMany(same => same.Select((one, rank) => rank < MaxClients ? one : one with { Client = null }));
        return
        [
            .. Add(kept).OrderByDescending(one => one.IsProducer).ThenByDescending(one => one.RecordsPerSecond).ThenByDescending(one => one.BytesPerSecond),
        ];

        static IEnumerable<ClientTraffic> Add(IEnumerable<ClientTraffic> rates) =>
            from rate in rates
            group rate by (rate.Topic, rate.IsProducer, rate.Client) into same
            select same.First() with
            {
                RecordsPerSecond = same.Sum(one => one.RecordsPerSecond),
                BytesPerSecond = same.Sum(one => one.BytesPerSecond),
            };
    }

    public static ClientTraffic Read(BinaryReader reader) =>
        new(
            reader.ReadString(),
            reader.ReadBoolean(),
            reader.ReadBoolean() ? new(reader.ReadString(), reader.ReadString(), reader.ReadString()) : null,
            reader.ReadDouble(),
            reader.ReadDouble()
        );

    public void Write(BinaryWriter writer)
    {
        writer.Write(Topic);
        writer.Write(IsProducer);
        writer.Write(Client is not null);
        if (Client is not null)
        {
            writer.Write(Client.ClientId);
            writer.Write(Client.Principal);
            writer.Write(Client.Address);
        }
        writer.Write(RecordsPerSecond);
        writer.Write(BytesPerSecond);
    }
}
