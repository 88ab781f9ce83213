namespace Barnabas.Connect.Schemas.Tests.Generated;

/// <summary>Generates a schema with the features of handwritten ones, and a value for it in JSON. Both use single quotes.</summary>
internal sealed class PayloadGenerator(Random random)
{
    private int _names;

    public (string Schema, string Value) Next(SchemaRegistry.SchemaType type) =>
        type switch
        {
            SchemaRegistry.SchemaType.Avro => AvroRecord("Root", 0),
            SchemaRegistry.SchemaType.Json => JsonObject(0),
            _ => ProtobufFile(),
        };

    private static string Join<T>(IEnumerable<T> items, Func<T, string> format) => string.Join(',', items.Select(format));

    private (string Type, string Value) AvroRecord(string name, int depth)
    {
        var fields = Several(() => (Name: NewName(), Data: AvroField(depth + 1)));
        var definitions = Join(fields, field => $"{{'name':'{field.Name}','type':{field.Data.Type}}}");
        return ($"{{'type':'record','name':'{name}','fields':[{definitions}]}}", $"{{{Join(fields, field => $"'{field.Name}':{field.Data.Value}")}}}");
    }

    private (string Type, string Value) AvroField(int depth)
    {
        var branches = Several(() => AvroBranch(depth)).DistinctBy(branch => branch.Label).ToArray();
        var (label, (type, value)) = Pick(branches);
        var union = Join(branches, branch => branch.Data.Type);
        return Pick((type, value), ($"[{union}]", $"{{'{label}':{value}}}"), ($"['null',{union}]", $"{{'{label}':{value}}}"), ($"[{union},'null']", "null"));
    }

    private (string Label, (string Type, string Value) Data) AvroBranch(int depth)
    {
        var name = NewName();
        return random.Next(depth < 3 ? 0 : 3, 10) switch
        {
            0 => (name, AvroRecord(name, depth)),
            1 when AvroField(depth + 1) is var (type, value) => ("array", ($"{{'type':'array','items':{type}}}", $"[{value}]")),
            2 when AvroField(depth + 1) is var (type, value) => ("map", ($"{{'type':'map','values':{type}}}", $"{{'{Pick("map", "long", "null")}':{value}}}")),
            _ => Pick(
                ("int", (Pick("'int'", "{'type':'int','logicalType':'date'}"), Pick("1", "-70000"))),
                ("long", (Pick("'long'", "{'type':'long','logicalType':'timestamp-micros'}"), Pick("1", "9007199254740993"))),
                ("float", ("'float'", Pick("1", "0.1", "'NaN'"))),
                ("double", ("'double'", Pick("1", "-0.0", "0.1", "1e300"))),
                ("string", ("'string'", Pick("'A'", "'NaN'", "'1'", "'1970-01-02'"))),
                ("bytes", (Pick("'bytes'", "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}"), Pick("'A'", "'d'", "'ÿ'"))),
                (name, ($"{{'type':'enum','name':'{name}','symbols':['B','A']}}", "'A'")),
                (name, ($"{{'type':'fixed','name':'{name}','size':1{Pick("", ",'logicalType':'decimal','precision':2")}}}", "'A'"))
            ),
        };
    }

    private (string Type, string Value) JsonObject(int depth)
    {
        var fields = Several(() => (Name: NewName(), Data: JsonValue(depth + 1)));
        var declarations = fields.Select(field => $"{{'properties':{{'{field.Name}':{field.Data.Type}}}}}").ToArray();
        var others = declarations
            .Skip(1)
            .Select(part => Pick(part, part, $"{{'if':true,'then':{part}}}", $"{{'anyOf':[{part},{{}}]}}", $"{{'oneOf':[{part}]}}", "{}"));
        var schema = Pick($"{{'allOf':[{string.Join(',', others.Prepend(declarations[0]))}]}}", $"{{'anyOf':[{string.Join(',', declarations)}]}}");
        return (schema, $"{{{Join(fields, field => $"'{field.Name}':{field.Data.Value}")}}}");
    }

    private (string Type, string Value) JsonValue(int depth) =>
        random.Next(depth < 3 ? 0 : 4, 10) switch
        {
            0 => JsonObject(depth),
            1 when JsonValue(depth + 1) is var (type, value) => ($"{{'type':'array','items':{type}}}", $"[{value}]"),
            2 when JsonValue(depth + 1) is var (type, value) => ($"{{'type':'object','additionalProperties':{type}}}", $"{{'k':{value}}}"),
            3 when Several(() => JsonValue(depth + 1)) is var branches => ($"{{'anyOf':[{Join(branches, branch => branch.Type)}]}}", Pick(branches).Value),
            _ => Pick(
                ("{'type':'integer'}", Pick("1.0", "1e3", "-9223372036854775808")),
                (Pick("{'type':'number'}", "{'type':['number','integer']}"), Pick("0.1", "7", "9007199254740993", "1e-400", "1e400", "1.00000000000000000001")),
                ("{'type':['string','null'],'default':'x'}", Pick("''", "null", "'NaN'")),
                ("{'enum':['a',1,true]}", Pick("'a'", "1", "true")),
                ("{'type':'boolean','default':true}", "false")
            ),
        };

    private (string Type, string Value) ProtobufFile()
    {
        var (message, value) = ProtobufMessage("Root", 0);
        var imports = "empty timestamp duration wrappers".Split(' ').Select(name => $"import 'google/protobuf/{name}.proto';");
        return ($"syntax = 'proto3'; {string.Concat(imports)} {message} enum E {{ Z = 0; Y = -5; }}", value);
    }

    private (string Type, string Value) ProtobufMessage(string name, int depth)
    {
        var fields = Several(() => ProtobufField(depth + 1));
        return (
            $"message {name} {{ {string.Concat(fields.Select(field => field.Type))} }}",
            $"{{{Join(fields.Where(_ => random.Next(5) > 0), field => field.Value)}}}"
        );
    }

    private (string Type, string Value) ProtobufField(int depth)
    {
        var (name, number) = (NewName(), _names);
        var nested = depth < 3 ? ProtobufMessage($"M{number}", depth) : (Type: $"message M{number} {{}}", Value: "{}");
        var (type, value) = Pick(
            ($"M{number}", nested.Value),
            (Pick("int32", "sint32", "sfixed32", "google.protobuf.Int32Value"), Pick("0", "-2147483648")),
            (Pick("uint32", "fixed32", "int64", "sint64"), Pick("0", "4294967295")),
            (Pick("uint64", "fixed64", "google.protobuf.UInt64Value"), Pick("0", "'9223372036854775807'")),
            (Pick("float", "double"), Pick("0", "-0.0", "0.1", "'NaN'")),
            (Pick("string", "bytes"), Pick("''", "'abcd'")),
            ("E", Pick("'Z'", "'Y'", "9")),
            Pick(("google.protobuf.Empty", "{}"), ("google.protobuf.Timestamp", "'1969-12-31T23:59:59.999Z'"), ("google.protobuf.Duration", "'-1.000000001s'"))
        );
        var (field, json) = Pick(
            ($"{Pick("", "optional")} {type} {name} = {number};", value),
            ($"repeated {type} {name} = {number};", $"[{value},{value}]"),
            ($"map<{Pick("string", "uint64")}, {type}> {name} = {number};", $"{{'0':{value}}}"),
            ($"oneof o{number} {{ bool b{number} = {number + 1000}; {type} {name} = {number}; }}", value)
        );
        return (nested.Type + field, $"'{name}':{json}");
    }

    private string NewName() => $"n{++_names}";

    private T[] Several<T>(Func<T> create) => [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => create())];

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
