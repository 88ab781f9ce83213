using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Connect.Data;
using Barnabas.Connect.Sql.Engine;

namespace Barnabas.Connect.Sql.Tables;

internal enum JsonKind
{
    Null,
    Integer,

    /// <summary>An integer with at least 12 digits, such as a time or an identifier.</summary>
    LongInteger,

    /// <summary>An integer beyond 64 bits.</summary>
    HugeInteger,
    Fraction,
    Text,

    /// <summary>A string that has only a short number, without leading zeros.</summary>
    QuotedNumber,

    /// <summary>A string that stands for a missing number, such as N/A.</summary>
    NoReading,
    Boolean,
    Container,
}

/// <summary>A top-level field of a topic's values: its place in the current record, and the types of its values so far.</summary>
internal sealed class TopicField(string name)
{
    // Text such as "N/A" can outnumber the readings of a broken sensor, but a stray number must not turn names into nulls.
    private const int MaxValuesPerNumber = 10;

    private readonly long[] _counts = new long[(int)JsonKind.Container + 1];
    private ColumnType? _schemaType;
    private bool _hasMixedSchemas;

    public string Name => name;

    public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(name);

    /// <summary>The name in quotes, and a colon.</summary>
    public byte[] Label { get; } =
    [.. "\""u8, .. JsonEncodedText.Encode(Encoding.UTF8.GetBytes(name), JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes, .. "\":"u8];

    /// <summary>The field that last followed this one, which saves a lookup.</summary>
    public TopicField? Next { get; set; }

    /// <summary>The number of the last object that had the field.</summary>
    public long Object { get; set; }

    public JsonKind Kind { get; set; }

    public Range Range { get; set; }

    /// <summary>Whether a record or its schema had the field.</summary>
    public bool Occurs => _schemaType is not null || _counts.AsSpan().ContainsAnyExcept(0);

    /// <summary>Counts the current value. Returns true if it is the first of its kind.</summary>
    public bool Count() => _counts[(int)Kind]++ == 0;

    /// <summary>Adds the field's type in a record's schema.</summary>
    /// <param name="schema">The field's schema.</param>
    /// <param name="isAnonymous">Whether the record's schema has no name. Its source may have inferred the types, and widen them later.</param>
    public void AddSchema(Schema schema, bool isAnonymous)
    {
        ColumnType? type = schema switch
        {
            { Name: LogicalTypes.Timestamp } => ColumnType.Timestamp,
            { Name: LogicalTypes.Date or LogicalTypes.Time } => ColumnType.Text,
            // No column holds every decimal, so the values decide.
            { Name: LogicalTypes.Decimal } => null,
            { IsOptional: true, Type: SchemaType.Int64 or SchemaType.String } when isAnonymous => null,
            { Type: SchemaType.Int8 or SchemaType.Int16 or SchemaType.Int32 or SchemaType.Int64 } => ColumnType.Bigint,
            { Type: SchemaType.Float32 or SchemaType.Float64 } => ColumnType.Real,
            { Type: SchemaType.Boolean } => ColumnType.Boolean,
            { Type: SchemaType.String or SchemaType.Bytes } => ColumnType.Text,
            _ => ColumnType.Json,
        };
        _hasMixedSchemas |= _schemaType is not null && _schemaType != type;
        _schemaType ??= type;
    }

    /// <summary>Returns the column's type, or null if the field has had no value.</summary>
    /// <param name="keepsIntegers">Whether no fraction will follow the integers so far.</param>
    /// <param name="use">What the query does with the field.</param>
    public ColumnType? FindType(bool keepsIntegers, Use use)
    {
        var (fractions, missing) = (CountOf(JsonKind.Fraction), CountOf(JsonKind.NoReading));
        var texts = CountOf(JsonKind.Text) + CountOf(JsonKind.QuotedNumber) + CountOf(JsonKind.HugeInteger) + missing;
        var (booleans, containers) = (CountOf(JsonKind.Boolean), CountOf(JsonKind.Container));
        var numbers = CountOf(JsonKind.Integer) + CountOf(JsonKind.LongInteger) + fractions;
        var total = numbers + texts + booleans + containers;
        var number = numbers > 0 && fractions == 0 && texts == 0 && keepsIntegers ? ColumnType.Bigint : ColumnType.Real;
        number = fractions == 0 && CountOf(JsonKind.LongInteger) > 0 ? ColumnType.Bigint : number;
        var type =
            _schemaType is { } declared && !_hasMixedSchemas && (declared != ColumnType.Bigint || fractions == 0) ? declared
            : total == 0 ? _schemaType
            : numbers * MaxValuesPerNumber >= total && numbers >= booleans ? number
            : texts >= Math.Max(booleans, containers) ? ColumnType.Text
            : booleans >= containers ? ColumnType.Boolean
            : ColumnType.Json;
        // The order of numbers in quotes differs from that of their text.
        var ranksNumbers = use.HasFlag(Use.Rank) && total > 0 && (numbers + CountOf(JsonKind.QuotedNumber)) * MaxValuesPerNumber >= total - missing;
        type = (ranksNumbers || use.HasFlag(Use.Number)) && (type is null or ColumnType.Text) ? number : type;
        // Text is ranked against a date as it is, and so keeps its notation. A Unix epoch time is not.
        var isTime = use.HasFlag(Use.Time) || (use.HasFlag(Use.Date) && type is ColumnType.Bigint or ColumnType.Real);
        return isTime && !use.HasFlag(Use.Number) ? ColumnType.Timestamp : type;
    }

    private long CountOf(JsonKind kind) => _counts[(int)kind];
}
