using Barnabas.SchemaRegistry;

namespace Barnabas.Schemas.Tests;

/// <summary>Parses schemas that are written with single quotes for legibility.</summary>
internal static class TestSchemas
{
    public static string Quoted(string text) => text.Replace('\'', '"');

    public static ParsedSchema ParseAvro(string text, params ResolvedReference[] references) => Parse(SchemaType.Avro, text, references);

    public static ParsedSchema ParseJson(string text, params ResolvedReference[] references) => Parse(SchemaType.Json, text, references);

    public static string AvroRecord(string name, string fields) => $"{{'type':'record','name':'{name}','fields':[{fields}]}}";

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static string Join(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    private static ParsedSchema Parse(SchemaType type, string text, ResolvedReference[] references) =>
        SchemaParser.Parse(type, Quoted(text), [.. references.Select(reference => reference with { Text = Quoted(reference.Text) })], validate: true);
}
