using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Connect.Data;
using MongoDB.Bson;
using MongoDB.Bson.IO;
using MongoDB.Bson.Serialization;
using MongoDB.Bson.Serialization.Serializers;
using JsonTokenType = System.Text.Json.JsonTokenType;

namespace Barnabas.Connect.MongoDb.Documents;

/// <summary>Parses untrusted Extended JSON and BSON. The depth is limited, because the driver's parsers would overflow the stack.</summary>
internal static partial class BsonParser
{
    /// <summary>The maximum nesting depth of a document: the driver's limit of 100 levels, minus the levels that the enclosing command uses.</summary>
    public const int MaxDepth = 96;

    // BSON has no field name with a NUL, so this name cannot hide another.
    private const string HiddenRegexName = "\0$regex";

    // Matches strings and regular expression literals in order to skip them, and $regex unless it starts the legacy form of a regular expression.
    [GeneratedRegex(
        """
            (?>"(?:[^"\\]+|\\.)*"?) | (?>'(?:[^'\\]+|\\.)*'?) | (?>/(?:[^/\\]+|\\.)*/?)
            | (?<operator>\{\s*["']?\$regex["']?\s*:)
              (?!\s*(?>"(?:[^"\\]+|\\.)*(?:"|\\?\z)|'(?:[^'\\]+|\\.)*(?:'|\\?\z))\s*,\s*["']?\$options["']?\s*:\s*["']\w*["']\s*\})
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline
    )]
    private static partial Regex RegexOperator { get; }

    /// <param name="text">Extended JSON, or the shell's syntax.</param>
    /// <param name="isStoredData">Whether the text was formatted from a stored document. A malformed type wrapper is then an ordinary document.</param>
    /// <exception cref="DataException">The text is not one JSON value.</exception>
    public static BsonValue ParseJson(string text, bool isStoredData = false)
    {
        if (!text.Contains("\"$", StringComparison.Ordinal) && TryParseStrictJson(text) is { } plain)
            return plain;
        try
        {
            return ParseWithDriver(text);
        }
        catch (Exception error) when (IsMalformed(error))
        {
            if (isStoredData && TryParseStrictJson(text) is { } stored)
                return stored;
            throw new DataException($"Invalid JSON: {error.Message[..Math.Min(error.Message.Length, 200)]}");
        }
    }

    /// <exception cref="DataException">The bytes are not one BSON document.</exception>
    public static BsonDocument ParseBson(byte[] bytes)
    {
        if (bytes.Length < 5 || System.Buffers.Binary.BinaryPrimitives.ReadInt32LittleEndian(bytes) != bytes.Length)
            throw new DataException("Invalid BSON: the length prefix does not match. For JSON text, use StringConverter or JsonConverter");
        try
        {
            using var stream = new MemoryStream(bytes, writable: false);
            using var reader = new LimitedBinaryReader(stream, new BsonBinaryReaderSettings { MaxDocumentSize = bytes.Length });
            return BsonDocumentSerializer.Instance.Deserialize(BsonDeserializationContext.CreateRoot(reader));
        }
        catch (Exception error) when (IsMalformed(error))
        {
            throw new DataException($"Invalid BSON: {error.Message}");
        }
    }

    /// <summary>Parses a setting that is a JSON object; an empty setting is an empty document.</summary>
    public static BsonDocument ParseDocumentSetting(string key, string text) =>
        text.Length == 0 ? [] : ParseSetting(key, text) as BsonDocument ?? throw new ConfigException(key, text, "Expected a JSON object");

    /// <summary>Parses a setting that is a JSON array of objects; an empty setting is an empty array.</summary>
    public static BsonDocument[] ParseArraySetting(string key, string text) =>
        text.Length == 0 ? []
        : ParseSetting(key, text) is BsonArray array && array.All(item => item.IsBsonDocument) ? [.. array.Cast<BsonDocument>()]
        : throw new ConfigException(key, text, "Expected a JSON array of objects");

    public static BsonValue ParseSetting(string key, string text)
    {
        try
        {
            return ParseJson(text);
        }
        catch (DataException error)
        {
            // As in the original connector, regular expressions may be written with single backslashes.
            return TryParseWithDriver(text.Replace(@"\", @"\\", StringComparison.Ordinal)) ?? throw new ConfigException(key, text, error.Message);
        }
    }

    private static BsonValue ParseWithDriver(string text)
    {
        // The driver takes every document that starts with $regex for a regular expression, but it can also be the query operator.
        if (text.Contains("$regex", StringComparison.Ordinal))
            text = RegexOperator.Replace(text, match => match.Groups["operator"].Success ? $"{{\"{HiddenRegexName}\":" : match.Value);
        using var reader = new LimitedJsonReader(text);
        var value = BsonValueSerializer.Instance.Deserialize(BsonDeserializationContext.CreateRoot(reader));
        return reader.IsAtEndOfFile() ? value : throw new FormatException("Unexpected text follows the JSON value.");
    }

    private static BsonValue? TryParseWithDriver(string text)
    {
        try
        {
            return ParseWithDriver(text);
        }
        catch (Exception error) when (IsMalformed(error))
        {
            return null;
        }
    }

    // Lengths inside malformed BSON can exceed the largest array, which the runtime reports as a lack of memory.
    private static bool IsMalformed(Exception error) =>
        error
            is FormatException
                or BsonException
                or IOException
                or InvalidOperationException
                or ArgumentException
                or OverflowException
                or InvalidCastException
                or IndexOutOfRangeException
                or NotSupportedException
                or OutOfMemoryException;

    // Faster than the driver's parser unless the text has type wrappers such as $date. Returns null for the shell's syntax.
    private static BsonValue? TryParseStrictJson(string text)
    {
        if (!text.StartsWith('{'))
            return null;
        var buffer = ArrayPool<byte>.Shared.Rent(Encoding.UTF8.GetMaxByteCount(text.Length));
        try
        {
            var reader = new Utf8JsonReader(buffer.AsSpan(0, Encoding.UTF8.GetBytes(text, buffer)), new JsonReaderOptions { MaxDepth = MaxDepth });
            reader.Read();
            var value = ReadValue(ref reader, buffer);
            return reader.Read() ? null : value;
        }
        catch (Exception error) when (error is JsonException || IsMalformed(error))
        {
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static BsonValue ReadValue(ref Utf8JsonReader reader, byte[] utf8)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var (document, start) = (new BsonDocument(), (int)reader.TokenStartIndex);
                while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
                {
                    var name = reader.GetString()!;
                    reader.Read();
                    document[name] = ReadValue(ref reader, utf8);
                }

                var mayBeWrapper = document.ElementCount is 1 or 2 && document.GetElement(0).Name.StartsWith('$');
                return mayBeWrapper && TryParseWithDriver(Encoding.UTF8.GetString(utf8, start, (int)reader.BytesConsumed - start)) is { } value
                    ? value
                    : document;
            case JsonTokenType.StartArray:
                var array = new BsonArray();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    array.Add(ReadValue(ref reader, utf8));
                return array;
            case JsonTokenType.String:
                return new BsonString(reader.GetString());
            case JsonTokenType.Number when reader.ValueSpan.IndexOfAny(".eE"u8) >= 0:
                return new BsonDouble(reader.GetDouble());
            case JsonTokenType.Number:
                return reader.TryGetInt32(out var small) ? new BsonInt32(small) : new BsonInt64(reader.GetInt64());
            case JsonTokenType.True:
                return BsonBoolean.True;
            case JsonTokenType.False:
                return BsonBoolean.False;
            default:
                return BsonNull.Value;
        }
    }

    private static void Enter(ref int depth)
    {
        if (++depth > MaxDepth)
            throw new FormatException($"The document is nested more than {MaxDepth} levels deep.");
    }

    private sealed class LimitedJsonReader(string text) : JsonReader(text)
    {
        private int _depth;

        public override string ReadName(INameDecoder nameDecoder) => base.ReadName(nameDecoder) is var name and not HiddenRegexName ? name : "$regex";

        public override void ReadStartDocument()
        {
            Enter(ref _depth);
            base.ReadStartDocument();
        }

        public override void ReadStartArray()
        {
            Enter(ref _depth);
            base.ReadStartArray();
        }

        public override void ReadEndDocument()
        {
            base.ReadEndDocument();
            _depth--;
        }

        public override void ReadEndArray()
        {
            base.ReadEndArray();
            _depth--;
        }
    }

    private sealed class LimitedBinaryReader(Stream stream, BsonBinaryReaderSettings settings) : BsonBinaryReader(stream, settings)
    {
        private int _depth;

        public override void ReadStartDocument()
        {
            Enter(ref _depth);
            base.ReadStartDocument();
        }

        public override void ReadStartArray()
        {
            Enter(ref _depth);
            base.ReadStartArray();
        }

        public override void ReadEndDocument()
        {
            base.ReadEndDocument();
            _depth--;
        }

        public override void ReadEndArray()
        {
            base.ReadEndArray();
            _depth--;
        }
    }
}
