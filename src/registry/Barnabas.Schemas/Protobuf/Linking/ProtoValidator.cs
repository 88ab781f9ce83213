using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Checks the rules of the Protobuf language that the grammar does not express.</summary>
internal static class ProtoValidator
{
    // Overlapping ranges compare as equal, so a sorted set finds conflicts.
    private static readonly Comparer<NumberRange> s_rangeOrder = Comparer<NumberRange>.Create(
        (a, b) => a.Last < b.First ? -1 : Convert.ToInt32(a.First > b.Last)
    );

    /// <summary>Checks the rules that the printer and the codec depend on. They also apply to stored schemas.</summary>
    public static void CheckStructure(ProtoFile file)
    {
        foreach (var element in file.Elements)
        {
            var problem = element switch
            {
                ProtoEnum { Values.Count: 0 } => "has no values",
                ProtoMessage { IsMapEntry: true } entry when !IsValidMapEntry(entry) =>
                    "is not a valid map entry: it needs an integer, bool or string key, and a value",
                ProtoField { Number: < 1 or > ProtoLimits.MaxFieldNumber } => $"needs a number from 1 to {ProtoLimits.MaxFieldNumber}",
                ProtoField { Message.IsMapEntry: true } field when !OwnsMapEntry(field) => $"cannot use the map entry '{field.Type.Name}'; use map<K, V>",
                _ => null,
            };
            if (problem is not null)
                throw element.Error(problem);
        }
    }

    /// <summary>Checks the remaining rules, which apply to new schemas.</summary>
    public static void Validate(ProtoFile file)
    {
        foreach (var message in file.Elements.OfType<ProtoMessage>())
            CheckMessage(message);
        foreach (var type in file.Elements.OfType<ProtoEnum>())
            CheckEnum(type);
        foreach (var field in file.Elements.OfType<ProtoField>())
            CheckField(field);
        foreach (var fields in file.Elements.OfType<ProtoField>().Where(field => field.Extendee is not null).GroupBy(field => field.Extendee!.Target!))
        {
            var allowed = ToSet(fields.Key, ((ProtoMessage)fields.Key).ExtensionRanges.SelectMany(statement => statement.Ranges));
            if (fields.FirstOrDefault(field => !allowed.Contains(new(field.Number, field.Number))) is { } outside)
                throw outside.Error($"has the number {outside.Number}, which is not in an extension range of '{fields.Key.FullName}'");
        }
    }

    private static bool IsValidMapEntry(ProtoMessage entry) =>
        entry is { Fields.Count: 2, Messages: [], Enums: [], Oneofs: [], Extensions: [] }
        && entry.FindField(1) is { IsRepeated: false, Type.Target: null, Kind: not (FieldKind.Float or FieldKind.Double or FieldKind.Bytes) }
        && entry.FindField(2) is { IsRepeated: false };

    private static bool OwnsMapEntry(ProtoField field) =>
        field is { IsRepeated: true, Extendee: null, Kind: FieldKind.Message }
        && field.Message!.Parent == field.Parent
        && field.Message.Name == ProtoField.MapEntryName(field.Name);

    private static void CheckMessage(ProtoMessage message)
    {
        if (message.File.IsProto3 && message.ExtensionRanges.Count > 0)
            throw message.Error("has extension ranges, which proto3 does not allow");
        if (message.Oneofs.Find(oneof => oneof.Fields.Count == 0) is { } empty)
            throw empty.Error("has no fields");
        List<Reservation> reserved = [.. message.Reserved, .. message.ExtensionRanges.Select(statement => new Reservation(statement.Ranges, []))];
        if (reserved.SelectMany(statement => statement.Ranges).Any(range => range.First < 1 || range.Last == int.MaxValue))
            throw message.Error("has a range with invalid field numbers");
        CheckReserved(message, reserved, message.Fields, field => field.Number);
    }

    private static void CheckField(ProtoField field)
    {
        var problem = field switch
        {
            { Number: >= 19000 and <= 19999 } => "has a number from 19000 to 19999, which Protobuf reserves",
            { Label: "required", File.IsProto2: false } => "is required, which only proto2 allows",
            { Label: "optional", File.Edition: not null } => "has the label optional, which editions do not allow",
            { IsRequired: true, Extendee: not null } => "is an extension, and cannot be required",
            { DeclaredDefault: not null, File.IsProto3: true } => "has a default value, which proto3 does not allow",
            { IsPacked: false } when field.HasFlag("packed") => "is packed, but is not a repeated numeric field",
            _ => null,
        };
        if (problem is not null)
            throw field.Error(problem);
    }

    private static void CheckEnum(ProtoEnum type)
    {
        if (!type.IsClosed && type.Values[0].Number != 0)
            throw type.Error("must have 0 as its first value");
        if (!type.HasFlag("allow_alias") && type.Values.FirstOrDefault(value => type.FindName(value.Number) != value.Name) is { } alias)
            throw alias.Error($"has the same number as '{type.FindName(alias.Number)}', which requires the option allow_alias");
        CheckReserved(type, type.Reserved, type.Values, value => value.Number);
    }

    private static void CheckReserved<T>(ProtoElement owner, List<Reservation> reserved, IEnumerable<T> members, Func<T, int> numberOf)
        where T : ProtoElement
    {
        var ranges = ToSet(owner, reserved.SelectMany(statement => statement.Ranges));
        var names = reserved.SelectMany(statement => statement.Names).ToHashSet();
        foreach (var member in members)
        {
            if (ranges.Contains(new(numberOf(member), numberOf(member))))
                throw member.Error($"uses the reserved number {numberOf(member)}");
            if (names.Contains(member.Name))
                throw member.Error("uses a reserved name");
        }
    }

    private static SortedSet<NumberRange> ToSet(ProtoElement owner, IEnumerable<NumberRange> ranges)
    {
        var set = new SortedSet<NumberRange>(s_rangeOrder);
        foreach (var range in ranges)
        {
            if (range.First > range.Last || !set.Add(range))
                throw owner.Error($"has the range {range.First} to {range.Last}, which is empty or overlaps another range");
        }
        return set;
    }
}
