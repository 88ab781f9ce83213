using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Reads one message from the proto3 JSON mapping. Unknown fields are errors.</summary>
internal sealed class ProtoJsonReader(SymbolTable symbols)
{
    private readonly RecordBudget _budget = new();
    private readonly Stack<string> _path = [];

    public DynamicMessage ReadMessage(ProtoMessage type, JsonElement json, int depth)
    {
        _budget.AddMessage(depth);
        if (WellKnownTypes.IsText(type))
            return WellKnownTypes.Parse(type, Expect(json, JsonValueKind.String).GetString()!) ?? throw Mismatch(type.FullName, json.GetRawText());
        if (WellKnownTypes.IsUnwrapped(type))
            return new(type) { [1] = ReadField(type[1], json, depth) };
        if (type.WellKnownName == WellKnownTypes.Value)
        {
            var kind = type.FindField(ValueFieldOf(json.ValueKind))!;
            return new(type) { [kind.Number] = ReadValue(kind, json, depth) };
        }
        Expect(json, JsonValueKind.Object);
        return type.WellKnownName == WellKnownTypes.Any ? ReadAny(type, json, depth) : ReadMembers(type, json.EnumerateObject(), depth);
    }

    private DynamicMessage ReadMembers(ProtoMessage type, IEnumerable<JsonProperty> members, int depth)
    {
        var message = new DynamicMessage(type);
        foreach (var member in members)
        {
            _path.Push("." + member.Name);
            var field = type.FindField(member.Name) ?? FindExtension(type, member.Name) ?? throw Error($"{type.FullName} has no such field");
            var storesNull = !field.IsRepeated && field.Type.Target?.FullName is WellKnownTypes.Value or WellKnownTypes.NullValue;
            if (member.Value.ValueKind != JsonValueKind.Null || storesNull)
                message.Set(field, ReadField(field, member.Value, depth));
            _path.Pop();
        }
        message.CheckRequiredFields();
        return message;
    }

    private ProtoField? FindExtension(ProtoMessage type, string name) =>
        name is ['[', .. var fullName, ']'] && symbols.Find(fullName) is ProtoField field && field.Extendee?.Target == type ? field : null;

    private DynamicMessage ReadAny(ProtoMessage any, JsonElement json, int depth)
    {
        if (!json.TryGetProperty("@type", out var typeMember))
            return json.GetPropertyCount() == 0 ? new(any) : throw Error("an Any needs the member @type");
        var url = Expect(typeMember, JsonValueKind.String).GetString()!;
        var members = json.EnumerateObject().Where(member => !member.NameEquals("@type")).ToList();
        var payload = (symbols.FindByTypeUrl(url), members) switch
        {
            (null, [{ Name: "value" } only]) => ReadValue(any[2], only.Value, depth),
            (null, _) => throw Error($"the schema does not define the type {SchemaJson.Abbreviate(url)}"),
            ({ } type, _) when !WellKnownTypes.HasCustomJson(type) => WireEncoder.Encode(ReadMembers(type, members, depth + 1)),
            ({ } type, [{ Name: "value" } only]) => WireEncoder.Encode(ReadMessage(type, only.Value, depth + 1)),
            _ => throw Error("an Any with a well-known type needs exactly the members @type and value"),
        };
        return new(any) { [1] = url, [2] = payload };
    }

    private object ReadField(ProtoField field, JsonElement json, int depth)
    {
        if (field.IsMap)
            return Expect(json, JsonValueKind.Object).EnumerateObject().Select(member => ReadEntry(field.Message!, member, depth + 1)).ToList<object>();
        if (field.IsRepeated)
            return Expect(json, JsonValueKind.Array).EnumerateArray().Select((item, index) => ReadItem($"[{index}]", field, item, depth)).ToList();
        return ReadValue(field, json, depth);
    }

    private DynamicMessage ReadEntry(ProtoMessage entry, JsonProperty member, int depth)
    {
        _budget.AddMessage(depth);
        var key = ParseScalar(entry[1], member.Name) ?? throw Mismatch($"{entry[1].Type.Name} key", member.Name);
        return new(entry) { [1] = key, [2] = ReadItem("." + member.Name, entry[2], member.Value, depth) };
    }

    private object ReadItem(string pathSegment, ProtoField field, JsonElement json, int depth)
    {
        _path.Push(pathSegment);
        var value = ReadValue(field, json, depth);
        _path.Pop();
        return value;
    }

    private object ReadValue(ProtoField field, JsonElement json, int depth)
    {
        if (field.Message is { } type)
            return ReadMessage(type, json, depth + 1);
        _budget.AddValues(1);
        var value = json.ValueKind switch
        {
            JsonValueKind.String => ParseScalar(field, json.GetString()!),
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False when field.IsNumeric => ParseScalar(field, json.GetRawText()),
            JsonValueKind.Null when field.Enum?.FullName == WellKnownTypes.NullValue => 0,
            _ => null,
        };
        return value ?? throw Mismatch(field.Kind == FieldKind.Bytes ? "base64 string" : field.Type.Name, json.GetRawText());
    }

    private static object? ParseScalar(ProtoField field, string text)
    {
        var culture = CultureInfo.InvariantCulture;
        var isSpecial = text is "NaN" or "Infinity" or "-Infinity";
        return field.Kind switch
        {
            FieldKind.String => text,
            FieldKind.Bytes => ParseBase64(text.Replace('+', '-').Replace('/', '_')),
            FieldKind.Bool => text is "true" or "false" ? text == "true" : null,
            FieldKind.Float => float.TryParse(text, NumberStyles.Float, culture, out var number) && (float.IsFinite(number) || isSpecial) ? number : null,
            FieldKind.Double => double.TryParse(text, NumberStyles.Float, culture, out var number) && (double.IsFinite(number) || isSpecial) ? number : null,
            FieldKind.Enum => field.Enum!.FindNumber(text) ?? ParseEnumNumber(field.Enum, text),
            _ => Int128.TryParse(text, NumberStyles.Float, culture, out var number) ? ProtoScalars.FromInteger(field.Kind, number) : null,
        };
    }

    private static int? ParseEnumNumber(ProtoEnum type, string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) && (type.FindName(number) is not null || !type.IsClosed) ? number : null;

    private static byte[]? ParseBase64(string urlSafe)
    {
        var bytes = new byte[urlSafe.Length];
        return Base64Url.DecodeFromChars(urlSafe, bytes, out _, out var count) == System.Buffers.OperationStatus.Done ? bytes[..count] : null;
    }

    private static string ValueFieldOf(JsonValueKind kind) =>
        kind switch
        {
            JsonValueKind.Null => "null_value",
            JsonValueKind.Number => "number_value",
            JsonValueKind.String => "string_value",
            JsonValueKind.Object => "struct_value",
            JsonValueKind.Array => "list_value",
            _ => "bool_value",
        };

    private JsonElement Expect(JsonElement json, JsonValueKind kind) =>
        json.ValueKind == kind ? json : throw Mismatch(kind.ToString().ToLowerInvariant(), json.GetRawText());

    private InvalidDataException Mismatch(string type, string text) => Error($"{SchemaJson.Abbreviate(text)} is not a valid {type}");

    private InvalidDataException Error(string problem) =>
        new(
            _path.Count == 0
                ? $"Invalid record: {problem}."
                : $"Field '{string.Concat(_path.Reverse().Select(SchemaJson.Abbreviate)).TrimStart('.')}': {problem}."
        );
}
