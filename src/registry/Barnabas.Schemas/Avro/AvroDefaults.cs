using System.Globalization;
using System.Text.Json;
using Barnabas.Protocol;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Avro;

/// <summary>Checks default values. As in Java 1.12, any branch of a union may match.</summary>
internal static class AvroDefaults
{
    /// <summary>Applies the check of Java's parser, which accepts any string for bytes, an enum or a fixed.</summary>
    /// <exception cref="InvalidSchemaException">A default does not match its field's type.</exception>
    public static void Validate(IEnumerable<AvroType> types)
    {
        var budget = new WorkBudget("check its default values");
        foreach (var type in types)
        {
            foreach (var field in type.Fields)
            {
                if (field.Default is { } value && !Matches(field.Type, value, declaring: type, budget, 0))
                    throw new InvalidSchemaException(
                        $"Invalid default for field '{field.Name}' of {type}: {SchemaJson.Abbreviate(value)} is not of type {field.Type}."
                    );
            }
        }
    }

    /// <summary>Whether a default is a value of its type, so that a reader can use it for a missing field.</summary>
    public static bool IsUsable(AvroType type, JsonElement value, WorkBudget budget) => Matches(type, value, declaring: null, budget, 0);

    /// <summary>Converts a floating-point field's default, such as <c>"1.5"</c>, to a number.</summary>
    public static JsonElement UnquoteNumber(AvroType type, JsonElement value) =>
        type.Kind is AvroKind.Float or AvroKind.Double
        && value.ValueKind == JsonValueKind.String
        && double.TryParse(value.GetString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
            ? JsonElement.Parse(JavaDouble.ToText(number))
            : value;

    // Each character stands for one byte.
    private static bool AreBytes(AvroType type, string text) =>
        !text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff') && (type.Kind == AvroKind.Bytes || text.Length == type.Size);

    // Java checks a default as soon as it has parsed the field, and fails on a record whose definition has not ended.
    private static void EnsureComplete(AvroType record, AvroType? declaring)
    {
        for (var open = declaring; open is not null; open = open.Enclosing)
        {
            if (open == record)
                throw new InvalidSchemaException(
                    $"Invalid default in {declaring}: it cannot be a value of the enclosing {record}. In a union, put the default's branch first."
                );
        }
    }

    // With the record that declares the field, this is the check of Java's parser. Without it, strings are checked too.
    private static bool Matches(AvroType type, JsonElement value, AvroType? declaring, WorkBudget budget, int depth)
    {
        budget.Spend(1 + (JsonValues.SizeOf(value) / 16), depth);
        switch (type.Kind, value.ValueKind)
        {
            case (AvroKind.Null, JsonValueKind.Null):
            case (AvroKind.Boolean, JsonValueKind.True or JsonValueKind.False):
            case (AvroKind.Float or AvroKind.Double, JsonValueKind.Number):
            case (AvroKind.String, JsonValueKind.String):
                return true;
            case (AvroKind.Enum, JsonValueKind.String):
                return declaring is not null || type.IndexOfSymbol(value.GetString()!) >= 0;
            case (AvroKind.Bytes or AvroKind.Fixed, JsonValueKind.String):
                return declaring is not null || AreBytes(type, value.GetString()!);
            case (AvroKind.Float or AvroKind.Double, JsonValueKind.String):
                return value.GetString() is "NaN" or "Infinity" or "-Infinity";
            case (AvroKind.Int, JsonValueKind.Number):
                return value.TryGetInt32(out _);
            case (AvroKind.Long, JsonValueKind.Number):
                return value.TryGetInt64(out _);
            case (AvroKind.Array, JsonValueKind.Array):
                return value.EnumerateArray().All(item => Matches(type.Items, item, declaring, budget, depth + 1));
            case (AvroKind.Map, JsonValueKind.Object):
                return value.EnumerateObject().All(entry => Matches(type.Items, entry.Value, declaring, budget, depth + 1));
            case (AvroKind.Union, _):
                return type.Branches.Any(branch => Matches(branch, value, declaring, budget, depth + 1));
            case (AvroKind.Record, JsonValueKind.Object):
                EnsureComplete(type, declaring);
                var members = SchemaJson.Members(value);
                return type.Fields.All(field =>
                    (members.TryGetValue(field.Name, out var given) ? given : field.Default) is { } member
                    && Matches(field.Type, member, declaring, budget, depth + 1)
                );
            default:
                return false;
        }
    }
}
