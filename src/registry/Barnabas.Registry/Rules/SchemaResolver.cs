using Barnabas.Registry.State;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;
using Barnabas.Schemas.Avro;

namespace Barnabas.Registry.Rules;

/// <summary>Parses schemas, taking their references only from the registry itself. Failures are <see cref="InvalidSchemaException"/>.</summary>
internal static class SchemaResolver
{
    public static ParsedSchema Parse(this SchemaTable table, SchemaVersion stored) => table.Parse(stored.Context, stored.Content, validate: false);

    public static ParsedSchema Parse(this SchemaTable table, string context, SchemaContent content, bool validate)
    {
        var type = content.Type switch
        {
            SchemaContent.Avro => SchemaType.Avro,
            SchemaContent.Json => SchemaType.Json,
            SchemaContent.Protobuf => SchemaType.Protobuf,
            _ => throw new InvalidSchemaException($"The schemaType '{content.Type}' is not one of AVRO, JSON and PROTOBUF."),
        };
        return SchemaParser.Parse(type, content.Text, Resolve(table, context, content, validate), validate);
    }

    /// <summary>Applies the checks for new schemas. The check of Avro's field defaults is optional.</summary>
    public static void Validate(this SchemaTable table, string context, SchemaContent content, bool validateDefaults)
    {
        if (validateDefaults || content.Type != SchemaContent.Avro)
        {
            _ = table.Parse(context, content, validate: true);
            return;
        }
        var names = new Dictionary<string, AvroType>();
        foreach (var imported in Resolve(table, context, content, validate: true).Select(reference => reference.Text).Distinct())
            _ = new AvroParser(names, validate: false, isImport: true).Parse(imported);
        _ = new AvroParser(names, validate: true, isImport: false).Parse(content.Text);
    }

    /// <summary>Replaces the version -1 in references with the subject's latest version.</summary>
    public static SchemaContent PinReferences(this SchemaTable table, string context, SchemaContent content)
    {
        return content with { References = [.. content.References.Select(Pin)] };

        SchemaReference Pin(SchemaReference reference) =>
            reference.Version == -1 ? reference with { Version = table.Follow(context, reference, includeDeleted: false).Version } : reference;
    }

    public static SchemaVersion Follow(this SchemaTable table, string context, SchemaReference reference, bool includeDeleted) =>
        table.Find(SubjectNames.Qualify(context, reference.Subject), reference.Version, includeDeleted) ?? throw new MissingReferenceException(reference);

    // Lists the transitive references, dependencies first. The first use of a name wins, so in a new schema it must be the newest version.
    private static List<ResolvedReference> Resolve(SchemaTable table, string rootContext, SchemaContent root, bool validate)
    {
        const int MaxTotalBytes = 16 * 1024 * 1024;
        var (resolved, names, bytes) = (new List<ResolvedReference>(), new Dictionary<string, SchemaVersion>(), 0);
        Visit(rootContext, root, 1);
        return resolved;

        void Visit(string context, SchemaContent content, int depth)
        {
            foreach (var reference in content.References)
            {
                if (names.TryGetValue(reference.Name, out var used))
                {
                    if (validate && !Replaces(used, table.Follow(context, reference, includeDeleted: true)))
                        throw new InvalidSchemaException(
                            $"The reference name '{reference.Name}' stands for both version {used.Version} of '{used.Subject}' and version {reference.Version} "
                                + $"of '{reference.Subject}'. Refer to one schema everywhere, or list the newest version first in the references."
                        );
                    continue;
                }
                if (depth > SchemaLimits.MaxReferenceDepth)
                    throw new InvalidSchemaException($"References are nested more than {SchemaLimits.MaxReferenceDepth} levels deep.");
                var target = names[reference.Name] = table.Follow(context, reference, includeDeleted: true);
                if (names.Count > SchemaLimits.MaxReferences || (bytes += target.Content.Size) > MaxTotalBytes)
                    throw new InvalidSchemaException($"The references exceed the limit of {SchemaLimits.MaxReferences} schemas or {MaxTotalBytes} bytes.");
                Visit(target.Context, target.Content, depth + 1);
                resolved.Add(new ResolvedReference(reference.Name, target.Content.Text));
            }
        }
    }

    private static bool Replaces(SchemaVersion used, SchemaVersion other) =>
        (used.Subject == other.Subject && used.Version >= other.Version) || used.Content with { Contract = other.Content.Contract } == other.Content;
}

/// <summary>A referenced version is not in the state. Unlike other schema errors, reading the topic to its end may fix this.</summary>
internal sealed class MissingReferenceException(SchemaReference reference)
    : Exception($"The reference '{reference.Name}' needs version {reference.Version} of subject '{reference.Subject}', which was not found.");
