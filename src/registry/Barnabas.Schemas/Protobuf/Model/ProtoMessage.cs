namespace Barnabas.Schemas.Protobuf;

internal sealed class ProtoMessage(ProtoScope parent, string name) : ProtoScope(parent, name)
{
    private readonly Dictionary<int, ProtoField> _byNumber = [];
    private readonly Dictionary<string, ProtoField> _byName = [];

    /// <summary>All fields in declaration order, including the members of oneofs.</summary>
    public List<ProtoField> Fields { get; } = [];

    public List<ProtoOneof> Oneofs { get; } = [];

    public List<Reservation> Reserved { get; } = [];

    public List<ExtensionRanges> ExtensionRanges { get; } = [];

    /// <summary><c>export</c>, <c>local</c> or null.</summary>
    public string? Visibility { get; init; }

    /// <summary>Whether a map field or a group declares the message, instead of a <c>message</c> statement.</summary>
    public bool IsInline { get; set; }

    public bool IsMapEntry { get; set; }

    /// <summary>The full name if the message has the name and the fields of a built-in type, otherwise null.</summary>
    public string? WellKnownName { get; set; }

    public bool IsWrapper => WellKnownName is not null && File.FullName == "google.protobuf" && Fields is [{ Name: "value" }];

    public IReadOnlyList<ProtoField> RequiredFields => field ??= Fields.FindAll(member => member.IsRequired);

    public IReadOnlyList<ProtoField> FieldsWithoutPresence => field ??= Fields.FindAll(member => !member.HasPresence);

    public ProtoField this[int number] => _byNumber[number];

    public ProtoField? FindField(int number) => _byNumber.GetValueOrDefault(number);

    /// <summary>Finds a field by its name or its JSON name.</summary>
    public ProtoField? FindField(string name) => _byName.GetValueOrDefault(name);

    public void IndexFields()
    {
        foreach (var field in Fields)
        {
            if (!_byNumber.TryAdd(field.Number, field))
                throw field.Error($"has the number {field.Number}, which '{_byNumber[field.Number].Name}' already uses");
            _byName[field.Name] = field;
            _byName.TryAdd(field.JsonName, field);
        }
    }
}

internal sealed class ProtoOneof(ProtoMessage message, string name) : ProtoElement(message, name)
{
    public List<ProtoField> Fields { get; } = [];
}

internal sealed class ProtoEnum(ProtoScope parent, string name) : ProtoElement(parent, name)
{
    private readonly List<ProtoEnumValue> _values = [];
    private readonly Dictionary<int, string> _names = [];
    private readonly Dictionary<string, int> _numbers = [];

    public IReadOnlyList<ProtoEnumValue> Values => _values;

    public List<Reservation> Reserved { get; } = [];

    /// <summary><c>export</c>, <c>local</c> or null.</summary>
    public string? Visibility { get; init; }

    /// <summary>Whether only the declared numbers are valid.</summary>
    public bool IsClosed => File.IsProto2 || FindFeature("enum_type") == "CLOSED";

    public ProtoEnumValue Add(string valueName, int number)
    {
        _names.TryAdd(number, valueName);
        _numbers.TryAdd(valueName, number);
        _values.Add(new(this, valueName, number));
        return _values[^1];
    }

    public string? FindName(int number) => _names.GetValueOrDefault(number);

    public int? FindNumber(string valueName) => _numbers.TryGetValue(valueName, out var number) ? number : null;
}

internal sealed class ProtoEnumValue(ProtoEnum parent, string name, int number) : ProtoElement(parent, name)
{
    public int Number => number;
}

/// <summary>A <c>reserved</c> statement.</summary>
internal sealed record Reservation(IReadOnlyList<NumberRange> Ranges, IReadOnlyList<string> Names);

/// <summary>An <c>extensions</c> statement.</summary>
internal sealed class ExtensionRanges(ProtoMessage message, IReadOnlyList<NumberRange> ranges) : ProtoElement(message, "extensions")
{
    public IReadOnlyList<NumberRange> Ranges => ranges;
}

internal readonly record struct NumberRange(int First, int Last);
