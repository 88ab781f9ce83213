using System.Text.Json;
using Barnabas.Protocol;

namespace Barnabas.Schemas.Avro;

/// <summary>Prints a schema like Java's <c>Schema.toString</c>. Normalization also sorts custom attributes, aliases and the keys of JSON values.</summary>
internal sealed class AvroPrinter(Utf8JsonWriter writer, bool normalize, bool inlineImports)
{
    private readonly HashSet<AvroType> _defined = [];

    public static string Print(AvroType root, bool normalize, bool inlineImports) =>
        SchemaJson.Print(writer => new AvroPrinter(writer, normalize, inlineImports).WriteType(root, null));

    private void WriteType(AvroType type, string? space)
    {
        if (writer.CurrentDepth > SchemaLimits.MaxJsonDepth)
            throw new InvalidSchemaException("The schema is nested too deeply to inline its references.");
        if (type.Kind == AvroKind.Union)
        {
            writer.WriteStartArray();
            foreach (var branch in type.Branches)
                WriteType(branch, space);
            writer.WriteEndArray();
        }
        else if (type.IsNamed && ((type.IsImported && !inlineImports) || !_defined.Add(type)))
            writer.WriteStringValue(Shorten(type.FullName, space));
        else if (type.Kind <= AvroKind.String && type.Properties.Count == 0)
            writer.WriteStringValue(type.Name);
        else
            WriteDefinition(type, space);
    }

    private void WriteDefinition(AvroType type, string? space)
    {
        writer.WriteStartObject();
        writer.WriteString("type", type.IsError ? "error" : type.Kind.ToString().ToLowerInvariant());
        if (type.IsNamed)
        {
            writer.WriteString("name", type.Name);
            if (type.Namespace != space)
                writer.WriteString("namespace", type.Namespace ?? "");
            WriteOptional("doc", type.Doc);
        }
        switch (type.Kind)
        {
            case AvroKind.Record:
                writer.WriteStartArray("fields");
                foreach (var field in type.Fields)
                    WriteField(field, type.Namespace);
                writer.WriteEndArray();
                break;
            case AvroKind.Enum:
                WriteStrings("symbols", type.Symbols);
                WriteOptional("default", type.EnumDefault);
                break;
            case AvroKind.Fixed:
                writer.WriteNumber("size", type.Size);
                break;
            case AvroKind.Array or AvroKind.Map:
                writer.WritePropertyName(type.Kind == AvroKind.Array ? "items" : "values");
                WriteType(type.Items, space);
                break;
        }
        SchemaJson.WriteMembers(writer, type.Properties, normalize, FormatNumber);
        // Without the leading dot, an alias in the null namespace would move into the type's namespace.
        WriteAliases(type.Aliases, alias => type.Namespace is not null && !alias.Contains('.') ? $".{alias}" : Shorten(alias, type.Namespace));
        writer.WriteEndObject();
    }

    private void WriteField(AvroField field, string? space)
    {
        writer.WriteStartObject();
        writer.WriteString("name", field.Name);
        writer.WritePropertyName("type");
        WriteType(field.Type, space);
        WriteOptional("doc", field.Doc);
        if (field.Default is { } value)
        {
            writer.WritePropertyName("default");
            SchemaJson.Write(writer, value, normalize, FormatNumber);
        }
        if (field.Order != "ascending")
            writer.WriteString("order", field.Order);
        WriteAliases(field.Aliases, alias => alias);
        SchemaJson.WriteMembers(writer, field.Properties, normalize, FormatNumber);
        writer.WriteEndObject();
    }

    private void WriteAliases(IReadOnlyList<string> aliases, Func<string, string> format)
    {
        if (aliases.Count > 0)
            WriteStrings("aliases", normalize ? aliases.Order(StringComparer.Ordinal).Select(format) : aliases.Select(format));
    }

    private void WriteStrings(string key, IEnumerable<string> values)
    {
        writer.WriteStartArray(key);
        foreach (var value in values)
            writer.WriteStringValue(value);
        writer.WriteEndArray();
    }

    private void WriteOptional(string key, string? value)
    {
        if (value is not null)
            writer.WriteString(key, value);
    }

    private static string Shorten(string fullName, string? enclosing)
    {
        var (space, name) = AvroParser.SplitName(fullName, null);
        var isKeyword = name == "union" || (name != "error" && AvroParser.KindOf(name) is not null);
        return space == enclosing && !isKeyword ? name : fullName;
    }

    private static string FormatNumber(JsonElement number)
    {
        var text = number.GetRawText();
        if (text.AsSpan().ContainsAny(".eE") && number.TryGetDouble(out var value) && double.IsFinite(value))
            return JavaDouble.ToText(value);
        return text == "-0" ? "0" : text;
    }
}
