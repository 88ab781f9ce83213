using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>
/// A message whose type is known only at run time. A value is an int (also for enums), long, uint, ulong, float, double, bool, string, byte array or message.
/// A repeated field has a list of objects, and a map has a list of entry messages. Not thread-safe while it is modified.
/// </summary>
internal sealed class DynamicMessage(ProtoMessage type)
{
    // The members of a oneof share a key, so setting one clears the others.
    private readonly Dictionary<ProtoElement, (ProtoField Field, object Value)> _values = [];

    public ProtoMessage Type => type;

    /// <summary>The value of a field, or its default if it is unset.</summary>
    public object this[int number]
    {
        get => Get(type[number]);
        set => Set(type[number], value);
    }

    public object Get(ProtoField field) => Find(field) ?? DefaultOf(field);

    /// <summary>Returns null if the field is unset.</summary>
    public object? Find(ProtoField field) => _values.TryGetValue(KeyOf(field), out var entry) && entry.Field == field ? entry.Value : null;

    public object? Find(string name) => type.FindField(name) is { } field ? Find(field) : null;

    public ProtoField? FindCase(ProtoOneof oneof) => _values.GetValueOrDefault(oneof).Field;

    /// <summary>Sets a field that has no value yet.</summary>
    /// <exception cref="InvalidDataException">The field or another member of its oneof is already set.</exception>
    public void Set(ProtoField field, object value)
    {
        if (_values.TryAdd(KeyOf(field), (field, value)))
            return;
        var other = _values[KeyOf(field)].Field;
        throw new InvalidDataException(
            other == field
                ? $"The field '{field.LocalName}' is set twice."
                : $"The oneof '{field.Oneof!.LocalName}' has both '{other.Name}' and '{field.Name}'."
        );
    }

    /// <summary>Appends to a repeated field, or replaces the value of a singular field.</summary>
    public void Add(ProtoField field, object value)
    {
        if (field.IsRepeated && Find(field) is List<object> items)
            items.Add(value);
        else
            _values[KeyOf(field)] = (field, field.IsRepeated ? new List<object> { value } : value);
    }

    /// <summary>Returns the message for the next occurrence of a field. The occurrences of a singular field are merged.</summary>
    public DynamicMessage AddMessage(ProtoField field)
    {
        if (Find(field) is not DynamicMessage message)
            Add(field, message = new(field.Message!));
        return message;
    }

    /// <summary>Lists the fields that are serialized, ordered by number.</summary>
    public List<(ProtoField Field, object Value)> ListFields()
    {
        if (type.IsMapEntry)
            return [(type[1], this[1]), (type[2], this[2])];
        var fields = _values.Values.Where(entry => entry.Field.HasPresence || !IsZero(entry.Value)).ToList();
        fields.Sort((a, b) => a.Field.Number.CompareTo(b.Field.Number));
        return fields;
    }

    /// <exception cref="InvalidDataException">A required field of this message is unset.</exception>
    public void CheckRequiredFields()
    {
        if (type.RequiredFields.FirstOrDefault(field => Find(field) is null) is { } missing)
            throw new InvalidDataException($"The required field '{missing.LocalName}' is missing.");
    }

    private static object DefaultOf(ProtoField field) =>
        field.Kind switch
        {
            _ when field.IsRepeated => new List<object>(),
            _ when field.DeclaredDefault is { } declared => declared,
            FieldKind.Message or FieldKind.Group => new DynamicMessage(field.Message!),
            FieldKind.Enum => field.Enum!.Values[0].Number,
            FieldKind.String => "",
            FieldKind.Bytes => Array.Empty<byte>(),
            FieldKind.Bool => false,
            FieldKind.Float => 0f,
            FieldKind.Double => 0d,
            _ => ProtoScalars.FromInteger(field.Kind, 0)!,
        };

    private static ProtoElement KeyOf(ProtoField field) => (ProtoElement?)field.Oneof ?? field;

    // Negative zero is not the default.
    private static bool IsZero(object value) =>
        value switch
        {
            float number => BitConverter.SingleToInt32Bits(number) == 0,
            double number => BitConverter.DoubleToInt64Bits(number) == 0,
            _ => value is 0 or 0L or 0U or 0UL or false or "" or byte[] { Length: 0 } or List<object> { Count: 0 },
        };
}
