using System.Collections.Generic;
using System.Linq;
using Barnabas.Protocol.Generator.Schemas;

namespace Barnabas.Protocol.Generator.Parsing;

/// <summary>The second pass over a parsed message: resolves struct references, assigns class names and runs checks that span lines.</summary>
internal sealed class SchemaBinder(string path, List<SchemaProblem> problems)
{
    public void Bind(MessageSchema message)
    {
        var byName = new Dictionary<string, StructSchema>();
        foreach (var item in message.Structs)
        {
            item.Versions = item.Versions.Intersect(message.Versions);
            if (byName.ContainsKey(item.Name))
                Report(item.Line, "struct " + item.Name + " is declared twice in " + message.Name);
            byName[item.Name] = item;
        }
        foreach (var item in message.Structs)
            item.ClassName = ClassName(message, item);
        foreach (var item in message.Structs.Concat([message.Root]))
            BindFields(message, item, byName);
        foreach (var item in message.Structs.Concat([message.Root]))
        {
            foreach (var field in item.Fields)
            {
                if (field.Type.Kind == TypeKind.Struct && field.Struct is { } used)
                    MarkNeedsIsDefault(used);
            }
        }
    }

    private static void MarkNeedsIsDefault(StructSchema item)
    {
        if (item.NeedsIsDefault)
            return;
        item.NeedsIsDefault = true;
        foreach (var field in item.Fields)
        {
            if (field.Type.Kind == TypeKind.Struct && field.Struct is { } used)
                MarkNeedsIsDefault(used);
        }
    }

    private static string ClassName(MessageSchema message, StructSchema item)
    {
        var taken =
            item.Name == message.Name
            || message.Root.Fields.Any(field => field.PropertyName == item.Name)
            || item.Fields.Any(field => field.PropertyName == item.Name);
        return taken ? item.Name + "Data" : item.Name;
    }

    private void BindFields(MessageSchema message, StructSchema item, Dictionary<string, StructSchema> byName)
    {
        var names = new HashSet<string>();
        var tags = new List<int>();
        foreach (var field in item.Fields)
        {
            if (!names.Add(field.PropertyName))
                Report(field.Line, "field " + field.Name + " is declared twice in " + item.Name);
            if (field.Type.StructName is { } name)
            {
                if (byName.TryGetValue(name, out var found))
                    field.Struct = found;
                else
                    Report(field.Line, "no struct " + name + " in " + message.Name);
            }
            if (field.IsTagged)
            {
                tags.Add(field.Tag);
                if (!field.Tagged.Covers(field.Versions))
                    Report(field.Line, "field " + field.Name + " is tagged in some of its versions only");
                if (!message.Flexible.Covers(field.Tagged.Intersect(message.Versions)))
                    Report(field.Line, "field " + field.Name + " is tagged in versions that are not flexible");
            }
            if (
                field.IsStreamed
                && (!field.Type.IsStructArray || field.IsNullable || field.IsTagged || !field.Versions.Covers(item.Versions.Intersect(message.Versions)))
            )
                Report(field.Line, "field " + field.Name + " can be streamed only if it is a required array of structs in all versions");
            if (field.Default == "null" && !field.IsNullable)
                Report(field.Line, "field " + field.Name + " defaults to null and is never nullable");
        }
        tags.Sort();
        if (tags.Where((tag, index) => tag != index).Any())
            Report(item.Line, "the tags of " + item.Name + " must be consecutive, starting at 0");
    }

    private void Report(int line, string message) => problems.Add(new SchemaProblem(path, line, message));
}
