using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Avro;

/// <summary>Converts JSON to Avro's binary encoding. A missing field takes its default value, and an unknown field is an error.</summary>
internal sealed class AvroJsonEncoder(int inputBytes)
{
    private readonly AvroWriter _writer = new();

    // Trying union branches and expanding defaults can both take exponential time.
    private long _remainingSteps = 1_000_000 + (16L * inputBytes);

    private enum Syntax
    {
        Standard,
        Readable,
        DefaultValue,
    }

    /// <exception cref="InvalidDataException">The value does not match the type, or exceeds a limit.</exception>
    public static byte[] Encode(AvroType type, JsonElement value, JsonStyle style) =>
        Encode(type, value, style == JsonStyle.Standard ? Syntax.Standard : Syntax.Readable);

    /// <summary>Encodes a field's default value.</summary>
    /// <exception cref="InvalidDataException">The value does not match the type, or exceeds a limit.</exception>
    public static byte[] EncodeDefault(AvroType type, JsonElement value) => Encode(type, value, Syntax.DefaultValue);

    /// <summary>Whether a union has several branches other than null.</summary>
    public static bool HasAlternatives(AvroType union) => union.Branches is not ([_] or [{ Kind: AvroKind.Null }, _] or [_, { Kind: AvroKind.Null }]);

    /// <summary>Returns the branch that the readable style selects for a scalar without a wrapper, or null if none fits.</summary>
    public static AvroType? SelectBranch(AvroType union, JsonElement scalar)
    {
        var encoder = new AvroJsonEncoder(0);
        return ListCandidates(union, scalar, Syntax.Readable)
            .Select(candidate => union.Branches[candidate.Index])
            .FirstOrDefault(branch => encoder.TryWriteScalar(branch, scalar, Syntax.Readable));
    }

    private static byte[] Encode(AvroType type, JsonElement value, Syntax syntax)
    {
        var encoder = new AvroJsonEncoder(JsonValues.SizeOf(value));
        if (encoder.Write(type, value, syntax, 0) is { } mismatch)
            throw new InvalidDataException(
                $"{(mismatch.Path.Length == 0 ? "The value" : $"The field '{mismatch.Path.TrimStart('.')}'")} {mismatch.Describe()}."
            );
        return encoder._writer.WrittenSpan.ToArray();
    }

    private Mismatch? Write(AvroType type, JsonElement value, Syntax syntax, int depth)
    {
        if (depth > SchemaLimits.MaxDataDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new InvalidDataException($"The value is nested more than {SchemaLimits.MaxDataDepth} levels deep.");
        _remainingSteps -= 1 + (type.Branches.Count / 8) + (JsonValues.SizeOf(value) / 32);
        if (_remainingSteps < 0 || _writer.Length > SchemaLimits.MaxDecodedBytes)
            throw new InvalidDataException("The value is too large or too complex to encode with this schema.");
        return (type.Kind, value.ValueKind) switch
        {
            (AvroKind.Union, _) => WriteUnion(type, value, syntax, depth + 1),
            (AvroKind.Record, JsonValueKind.Object) => WriteRecord(type, value, syntax, depth + 1),
            (AvroKind.Array, JsonValueKind.Array) => WriteArray(type, value, syntax, depth + 1),
            (AvroKind.Map, JsonValueKind.Object) => WriteMap(type, value, syntax, depth + 1),
            _ => TryWriteScalar(type, value, syntax) ? null : WrongType(type, value),
        };
    }

    private Mismatch? WriteRecord(AvroType type, JsonElement value, Syntax syntax, int depth)
    {
        var members = SchemaJson.Members(value);
        if (syntax != Syntax.DefaultValue && members.Keys.FirstOrDefault(name => type.FindField(name) is null) is { } unknown)
            return new Mismatch("", () => $"does not exist in {type}").Inside(unknown);
        foreach (var field in type.Fields)
        {
            var isGiven = members.TryGetValue(field.Name, out var given);
            var mismatch = (isGiven ? given : field.Default) is { } member
                ? Write(field.Type, member, isGiven ? syntax : Syntax.DefaultValue, depth)
                : new("", () => "is missing and has no default value");
            if (mismatch is not null)
                return mismatch.Inside(field.Name);
        }
        return null;
    }

    private Mismatch? WriteArray(AvroType type, JsonElement value, Syntax syntax, int depth)
    {
        if (value.GetArrayLength() > 0)
            _writer.WriteLong(value.GetArrayLength());
        foreach (var (index, item) in value.EnumerateArray().Index())
        {
            if (Write(type.Items, item, syntax, depth) is { } mismatch)
                return mismatch with { Path = $"[{index}]{mismatch.Path}" };
        }
        _writer.WriteLong(0);
        return null;
    }

    private Mismatch? WriteMap(AvroType type, JsonElement value, Syntax syntax, int depth)
    {
        var entries = SchemaJson.Members(value);
        if (entries.Count > 0)
            _writer.WriteLong(entries.Count);
        foreach (var (key, item) in entries)
        {
            _writer.WriteString(key);
            if (Write(type.Items, item, syntax, depth) is { } mismatch)
                return mismatch.Inside(key);
        }
        _writer.WriteLong(0);
        return null;
    }

    private Mismatch? WriteUnion(AvroType type, JsonElement value, Syntax syntax, int depth)
    {
        var (start, closest) = (_writer.Length, WrongType(type, value));
        foreach (var (index, content) in ListCandidates(type, value, syntax))
        {
            _writer.WriteLong(index);
            if (Write(type.Branches[index], content, syntax, depth) is not { } mismatch)
                return null;
            _writer.Truncate(start);
            if (closest.Path.Length == 0 && mismatch.Path.Length > 0)
                closest = mismatch;
        }
        return closest;
    }

    // Both styles accept a bare value and {"branch": value}. They differ in which reading takes precedence.
    private static IEnumerable<(int Index, JsonElement Content)> ListCandidates(AvroType union, JsonElement value, Syntax syntax)
    {
        var bare = union.Branches.Select((_, index) => (Index: index, Content: value));
        if (syntax == Syntax.DefaultValue)
            return bare;
        // Floating-point branches come last, because they round.
        if (value.ValueKind == JsonValueKind.Number)
            return bare.OrderBy(candidate =>
                union.Branches[candidate.Index].Kind switch
                {
                    AvroKind.Float => 2,
                    AvroKind.Double => 1,
                    _ => 0,
                }
            );
        if (value.ValueKind != JsonValueKind.Object || value.GetPropertyCount() != 1)
            return bare;
        var (label, content) = SchemaJson.Members(value).GetAt(0);
        var wrapped = bare.Where(candidate => union.Branches[candidate.Index].FullName == label).Select(candidate => (candidate.Index, content));
        if (syntax == Syntax.Readable)
            return HasAlternatives(union) ? wrapped.Concat(bare) : bare.Concat(wrapped);
        return wrapped.Any() ? wrapped : bare;
    }

    private bool TryWriteScalar(AvroType type, JsonElement value, Syntax syntax)
    {
        switch (type.Kind, value.ValueKind)
        {
            case (AvroKind.Null, JsonValueKind.Null):
                return true;
            case (AvroKind.Boolean, JsonValueKind.True or JsonValueKind.False):
                _writer.WriteBoolean(value.GetBoolean());
                return true;
            case (AvroKind.Int or AvroKind.Long, _) when ToInteger(type, value) is { } integer && (type.Kind == AvroKind.Long || integer == (int)integer):
                _writer.WriteLong(integer);
                return true;
            case (AvroKind.Float, _) when ToFloatingPoint<float>(value) is { } single:
                _writer.WriteFloat(single);
                return true;
            case (AvroKind.Double, _) when ToFloatingPoint<double>(value) is { } number:
                _writer.WriteDouble(number);
                return true;
            case (AvroKind.String, JsonValueKind.String):
                _writer.WriteString(value.GetString()!);
                return true;
            case (AvroKind.Enum, JsonValueKind.String) when type.IndexOfSymbol(value.GetString()!) is >= 0 and var index:
                _writer.WriteLong(index);
                return true;
            case (AvroKind.Bytes, JsonValueKind.String or JsonValueKind.Number) when ToBytes(type, value, syntax) is { } bytes:
                _writer.WriteBytes(bytes);
                return true;
            case (AvroKind.Fixed, JsonValueKind.String or JsonValueKind.Number) when ToBytes(type, value, syntax) is { } bytes && bytes.Length == type.Size:
                _writer.WriteFixed(bytes);
                return true;
            default:
                return false;
        }
    }

    private static long? ToInteger(AvroType type, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Number when value.TryGetInt64(out var integer) => integer,
            JsonValueKind.Number when ExactNumber.TryParse(value.GetRawText(), out var number) => number.ToInt64(),
            JsonValueKind.String => AvroTimes.Parse(type, value.GetString()!),
            _ => null,
        };

    private static T? ToFloatingPoint<T>(JsonElement value)
        where T : struct, System.Numerics.IFloatingPoint<T> =>
        value.ValueKind switch
        {
            JsonValueKind.Number when T.TryParse(value.GetRawText(), CultureInfo.InvariantCulture, out var number) && T.IsFinite(number) => number,
            JsonValueKind.String when value.GetString() is ("NaN" or "Infinity" or "-Infinity") and var name => T.Parse(name, CultureInfo.InvariantCulture),
            _ => null,
        };

    private static byte[]? ToBytes(AvroType type, JsonElement value, Syntax syntax)
    {
        var text = value.ToString();
        if (value.ValueKind == JsonValueKind.Number || (syntax == Syntax.Readable && AvroDecimal.Of(type) is not null))
            return AvroDecimal.Of(type)?.Parse(text);
        if (type is { LogicalType: "uuid", Size: 16 } && Guid.TryParseExact(text, "D", out var uuid))
            return uuid.ToByteArray(bigEndian: true);
        if (text.AsSpan().ContainsAnyExceptInRange('\0', (char)byte.MaxValue))
            return null;
        var bytes = Encoding.Latin1.GetBytes(text);
        return syntax == Syntax.Standard && AvroDecimal.Of(type) is { } limits && (!limits.Fits(bytes) || IsQuotedFraction(value)) ? null : bytes;
    }

    // Real bytes hardly ever spell a number with a point, and can then be escaped. They often spell digits: "1" is 0.49 with the scale 2.
    private static bool IsQuotedFraction(JsonElement text) =>
        text.GetRawText()[1..^1].TrimStart('-', '+').Split('.', ',') is [[_, ..] whole, [_, ..] fraction] && (whole + fraction).All(char.IsAsciiDigit);

    private static Mismatch WrongType(AvroType type, JsonElement value) =>
        new("", () => $"has type {type}, which cannot hold {SchemaJson.Abbreviate(value)}{AdviseOnDecimal(type, value)}");

    private static string AdviseOnDecimal(AvroType type, JsonElement value) =>
        value.ValueKind is JsonValueKind.String or JsonValueKind.Object
        && type.Branches.Append(type).Select(AvroDecimal.Of).FirstOrDefault(one => one is not null) is { } limits
            ? $". Write a decimal as a JSON number without quotes, within precision {limits.Precision} and scale {limits.Scale}"
            : "";

    private sealed record Mismatch(string Path, Func<string> Describe)
    {
        public Mismatch Inside(string name) => this with { Path = $".{SchemaJson.Abbreviate(name)}{Path}" };
    }
}
