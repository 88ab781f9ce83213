using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.Records;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The origin of a document's <c>_id</c>, which determines what an existing document with that ID means.</summary>
internal enum IdKind
{
    /// <summary>The record's key or value names the document.</summary>
    Given,

    /// <summary>No other delivery has the ID.</summary>
    Random,

    /// <summary>Every delivery of the record has the ID, and no other record has.</summary>
    Record,

    /// <summary>The ID is the record's position, which another record has too if offsets are reused.</summary>
    Position,
}

/// <summary>Generates the <c>_id</c> of a record (<c>document.id.strategy</c>). Not thread-safe.</summary>
internal sealed class IdStrategy
{
    private const string Key = "document.id.strategy";

    private static readonly string[] Classes =
    [
        "BsonOidStrategy",
        "UuidStrategy",
        "KafkaMetaDataStrategy",
        "FullKeyStrategy",
        "ProvidedInKeyStrategy",
        "ProvidedInValueStrategy",
        "UuidProvidedInKeyStrategy",
        "UuidProvidedInValueStrategy",
        "PartialKeyStrategy",
        "PartialValueStrategy",
    ];

    private readonly Func<SinkDocument, BsonValue> _generate;
    private readonly IdKind _kind;
    private readonly byte[] _objectId = new byte[12];

    public IdStrategy(ConfigValues values, TimeProvider time)
    {
        Name = values.GetString(Key).Length == 0 ? "" : values.GetClassName(Key, "sink.processor.id.strategy", Classes);
        _kind = Name switch
        {
            "" => IdKind.Record,
            "BsonOidStrategy" or "UuidStrategy" => IdKind.Random,
            "KafkaMetaDataStrategy" => IdKind.Position,
            _ => IdKind.Given,
        };
        _generate = Name switch
        {
            "" => document => new BsonObjectId(ObjectIdOf(document.Record)),
            "BsonOidStrategy" => _ => new BsonObjectId(ObjectId.GenerateNewId(time.GetUtcNow().UtcDateTime)),
            "UuidStrategy" when values.GetChoice(Key + ".uuid.format") == "string" => _ => new BsonString(RandomUuid().ToString()),
            "UuidStrategy" => _ => new BsonBinaryData(RandomUuid(), GuidRepresentation.Standard),
            "KafkaMetaDataStrategy" => document => new BsonString(Coordinates(document, '#')),
            "FullKeyStrategy" => document => NonEmpty(document.Key, "key"),
            "ProvidedInKeyStrategy" => document => Provided(document.Key, "key"),
            "ProvidedInValueStrategy" => document => Provided(document.Value, "value"),
            "UuidProvidedInKeyStrategy" => document => ToUuid(Provided(document.Key, "key")),
            "UuidProvidedInValueStrategy" => document => ToUuid(Provided(document.Value, "value")),
            "PartialKeyStrategy" => Partial(values, "key", document => document.Key),
            _ => Partial(values, "value", document => document.Value),
        };
    }

    public string Name { get; }

    public bool IsPartial => Name is "PartialKeyStrategy" or "PartialValueStrategy";

    public bool UsesOnlyKey => Name is "FullKeyStrategy" or "PartialKeyStrategy" or "ProvidedInKeyStrategy" or "UuidProvidedInKeyStrategy";

    /// <summary>Joins the record's topic, partition and offset.</summary>
    public static string Coordinates(SinkDocument document, char separator)
    {
        var record = document.Record;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{record.Topic}{separator}{record.Partition ?? record.OriginalPartition}{separator}{record.Offset}"
        );
    }

    /// <exception cref="DataException">The record lacks the fields of its ID.</exception>
    public BsonValue Generate(SinkDocument document) => _generate(document);

    /// <summary>Returns the origin of a document's ID after all post processors.</summary>
    public IdKind KindOf(SinkDocument document) =>
        document.GeneratedId is { } id && ReferenceEquals(id, document.Value!.Field(BsonDocuments.Id)) ? _kind : IdKind.Given;

    /// <summary>
    /// Returns the default ID: the record's time in seconds, its offset above a base for its partition, and a hash. A partition's IDs therefore rise like
    /// generated ones, which keeps inserts at the end of the index. Stored documents have these IDs, so the layout must never change.
    /// </summary>
    public ObjectId ObjectIdOf(SinkRecord record)
    {
        var position = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(record.OriginalTopic.AsSpan()), record.OriginalPartition) + (ulong)record.Offset;
        BinaryPrimitives.WriteUInt32BigEndian(_objectId, (uint)Math.Clamp((record.Timestamp ?? 0) / 1000, 0, uint.MaxValue));
        BinaryPrimitives.WriteUInt32BigEndian(_objectId.AsSpan(4), (uint)position);
        BinaryPrimitives.WriteUInt32BigEndian(_objectId.AsSpan(8), (uint)((position >> 32) ^ record.Fingerprint));
        return new ObjectId(_objectId);
    }

    private static Guid RandomUuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        RandomNumberGenerator.Fill(bytes);
        bytes[6] = (byte)(0x40 | (bytes[6] & 0x0F));
        bytes[8] = (byte)(0x80 | (bytes[8] & 0x3F));
        return new Guid(bytes, bigEndian: true);
    }

    // All records with an empty ID would overwrite each other.
    private static BsonDocument NonEmpty(BsonDocument? id, string part) =>
        id is { ElementCount: > 0 } ? id : throw new DataException($"The {part} has no fields from which {Key} can build an _id");

    private static bool HasValues(BsonValue value) => value is not BsonDocument document || document.Values.Any(HasValues);

    private static BsonValue Provided(BsonDocument? document, string part) =>
        document?.Field(BsonDocuments.Id) is { IsBsonNull: false } id ? id : throw new DataException($"The {part} has no _id, which {Key} requires");

    private static BsonValue ToUuid(BsonValue id) =>
        id switch
        {
            BsonBinaryData { SubType: BsonBinarySubType.UuidStandard or BsonBinarySubType.UuidLegacy } => id,
            BsonString { Value: { Length: 32 or 36 } text } when Guid.TryParse(text, out var uuid) => new BsonBinaryData(uuid, GuidRepresentation.Standard),
            _ => throw new DataException("The _id is not a UUID"),
        };

    private static Func<SinkDocument, BsonValue> Partial(ConfigValues values, string part, Func<SinkDocument, BsonDocument?> select)
    {
        var type = Setting("type").ToLowerInvariant();
        if (type is "" or "none")
            throw new ConfigException($"{Key}.partial.{part}.projection.type", type, "This ID strategy needs AllowList or BlockList");
        var projection = new FieldProjection(Setting("list"), isAllowList: type is "allowlist" or "whitelist");
        return document =>
        {
            var id = select(document)?.DeepClone().AsBsonDocument;
            if (id is not null && projection.Apply(id) is { } path)
                throw new DataException($"The partial ID of the {part} would omit the fields nested in {path}. To include them, list {path}.**");
            return NonEmpty(id is not null && HasValues(id) ? id : null, part);
        };

        string Setting(string name) =>
            values.GetString($"{Key}.partial.{part}.projection.{name}") is { Length: > 0 } own ? own : values.GetString($"{part}.projection.{name}");
    }
}
