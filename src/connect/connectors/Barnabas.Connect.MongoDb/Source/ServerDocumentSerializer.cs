using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using MongoDB.Bson;
using MongoDB.Bson.Serialization;
using MongoDB.Bson.Serialization.Serializers;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>
/// Decodes any document that the server can store. The driver's decoder fails a whole batch on invalid UTF-8, a duplicate field name, a DBPointer or a UUID
/// of the wrong length, and such an event cannot be removed from the oplog. Only for responses: the server has validated their structure and depth.
/// </summary>
internal sealed class ServerDocumentSerializer : SerializerBase<BsonDocument>
{
    /// <summary>The field that marks an event in which invalid UTF-8 was replaced.</summary>
    public const string InvalidTextField = "$invalidUtf8";

    private const BsonType DbPointer = (BsonType)0x0C;
    private const BsonBinarySubType OldBinary = (BsonBinarySubType)2;
    private const int ObjectIdLength = 12;
    private const int UuidLength = 16;

    public static ServerDocumentSerializer Instance { get; } = new();

    public override BsonDocument Deserialize(BsonDeserializationContext context, BsonDeserializationArgs args)
    {
        using var raw = context.Reader.ReadRawBsonDocument();
        var bytes = new byte[raw.Length];
        raw.GetBytes(0, bytes, 0, bytes.Length);
        var reader = new Reader(bytes);
        var document = reader.ReadDocument();
        return reader.HasInvalidText ? document.Add(InvalidTextField, true) : document;
    }

    private ref struct Reader(ReadOnlySpan<byte> bytes)
    {
        private ReadOnlySpan<byte> _rest = bytes;

        public bool HasInvalidText { get; private set; }

        public BsonDocument ReadDocument()
        {
            Take(sizeof(int));
            var document = new BsonDocument { AllowDuplicateNames = true };
            while ((BsonType)Take(1)[0] is not BsonType.EndOfDocument and var type)
                document.Add(ReadName(), ReadValue(type));
            return document;
        }

        private BsonArray ReadArray()
        {
            Take(sizeof(int));
            var array = new BsonArray();
            while ((BsonType)Take(1)[0] is not BsonType.EndOfDocument and var type)
            {
                Take(_rest.IndexOf((byte)0) + 1);
                array.Add(ReadValue(type));
            }

            return array;
        }

        private BsonValue ReadValue(BsonType type) =>
            type switch
            {
                BsonType.Double => new BsonDouble(BitConverter.Int64BitsToDouble(ReadInt64())),
                BsonType.String => new BsonString(ReadString()),
                BsonType.Document => ReadDocument(),
                BsonType.Array => ReadArray(),
                BsonType.Binary => ReadBinary(),
                BsonType.Undefined => BsonUndefined.Value,
                BsonType.ObjectId => ReadObjectId(),
                BsonType.Boolean => Take(1)[0] == 0 ? BsonBoolean.False : BsonBoolean.True,
                BsonType.DateTime => new BsonDateTime(ReadInt64()),
                BsonType.Null => BsonNull.Value,
                BsonType.RegularExpression => new BsonRegularExpression(ReadName(), ReadName()),
                DbPointer => new BsonDocument("$dbPointer", new BsonDocument { { "$ref", ReadString() }, { "$id", ReadObjectId() } }),
                BsonType.JavaScript => new BsonJavaScript(ReadString()),
                BsonType.Symbol => (BsonSymbol)ReadString(),
                BsonType.JavaScriptWithScope => ReadCodeWithScope(),
                BsonType.Int32 => new BsonInt32(ReadInt32()),
                BsonType.Timestamp => new BsonTimestamp(ReadInt64()),
                BsonType.Int64 => new BsonInt64(ReadInt64()),
                BsonType.Decimal128 => new BsonDecimal128(Decimal128.FromIEEEBits(lowBits: (ulong)ReadInt64(), highBits: (ulong)ReadInt64())),
                BsonType.MinKey => BsonMinKey.Value,
                BsonType.MaxKey => BsonMaxKey.Value,
                _ => throw new FormatException($"The server sent the unknown BSON type {(int)type}."),
            };

        private BsonBinaryData ReadBinary()
        {
            var (length, subtype) = (ReadInt32(), (BsonBinarySubType)Take(1)[0]);
            var data = Take(length);
            if (subtype == OldBinary && length >= sizeof(int) && BinaryPrimitives.ReadInt32LittleEndian(data) == length - sizeof(int))
                data = data[sizeof(int)..];
            var isInvalidUuid = subtype is BsonBinarySubType.UuidLegacy or BsonBinarySubType.UuidStandard && length != UuidLength;
            return new BsonBinaryData(data.ToArray(), isInvalidUuid ? BsonBinarySubType.Binary : subtype);
        }

        private BsonJavaScriptWithScope ReadCodeWithScope()
        {
            Take(sizeof(int));
            return new BsonJavaScriptWithScope(ReadString(), ReadDocument());
        }

        private BsonObjectId ReadObjectId() => new(new ObjectId(Take(ObjectIdLength).ToArray()));

        private string ReadName() => Decode(Take(_rest.IndexOf((byte)0) + 1)[..^1]);

        private string ReadString() => Decode(Take(ReadInt32())[..^1]);

        private string Decode(ReadOnlySpan<byte> text)
        {
            HasInvalidText |= !Utf8.IsValid(text);
            return Encoding.UTF8.GetString(text);
        }

        private int ReadInt32() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));

        private long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

        private ReadOnlySpan<byte> Take(int count)
        {
            var taken = _rest[..count];
            _rest = _rest[count..];
            return taken;
        }
    }
}
