using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>The registered and the planned versions of subjects, against which schemas are parsed and compared. No I/O.</summary>
internal sealed class SchemaHistory(ClusterSnapshot cluster)
{
    private readonly Dictionary<string, List<StoredSchema>> _subjects = cluster.Subjects.ToDictionary(pair => pair.Key, pair => pair.Value.Versions.ToList());
    private readonly Dictionary<SchemaDefinition, string> _normalized = new(ReferenceEqualityComparer.Instance);

    /// <summary>The versions of a subject in ascending order.</summary>
    public List<StoredSchema> Of(string subject) => _subjects[subject];

    public void Add(string subject, StoredSchema version) => _subjects[subject] = [.. _subjects[subject].Append(version).OrderBy(one => one.Version)];

    public StoredSchema? Find(string referrer, SchemaReference reference) =>
        _subjects.GetValueOrDefault(StoredSubject.TargetOf(referrer, reference))?.Find(one => one.Version == reference.Version);

    /// <summary>Whether two schemas differ only in their spelling, which a registry does not preserve.</summary>
    public bool AreEqual(string subject, SchemaDefinition first, SchemaDefinition second) =>
        first.Type == second.Type
        && first.References.ToHashSet().SetEquals(second.References)
        && (first.Text == second.Text || Normalize(subject, first) == Normalize(subject, second));

    /// <exception cref="InvalidSchemaException">The schema is malformed.</exception>
    public ParsedSchema Parse(string subject, SchemaDefinition schema, bool validate)
    {
        var (resolved, names) = (new List<ResolvedReference>(), new HashSet<string>());
        Resolve(subject, schema);
        return SchemaParser.Parse(schema.Type, schema.Text, resolved, validate);

        void Resolve(string owner, SchemaDefinition referrer)
        {
            foreach (var reference in referrer.References.Where(reference => names.Add(reference.Name)))
            {
                SchemaParser.CheckReferenceLimits(names.Count, 0);
                var target = Find(owner, reference) ?? throw new InvalidSchemaException($"Version {reference.Version} of {reference.Subject} does not exist.");
                Resolve(StoredSubject.TargetOf(owner, reference), target.Schema);
                resolved.Add(new(reference.Name, target.Schema.Text));
            }
        }
    }

    /// <summary>Describes the first violation of a compatibility level, or returns null.</summary>
    /// <exception cref="InvalidSchemaException">An earlier version is malformed.</exception>
    public string? FindIncompatibility(string subject, ParsedSchema schema, List<StoredSchema> earlier, string level, bool isLenient)
    {
        foreach (var version in CompatibilityLevels.SelectVersions(level, earlier))
        {
            if (version.Schema.Type != schema.Type)
                return $"The schema's type differs from that of version {version.Version}.";
            if (CompatibilityLevels.Compare(level, schema, Parse(subject, version.Schema, validate: false), isLenient).FirstOrDefault().Reason is { } violation)
                return $"The schema is incompatible with version {version.Version} at the level {level}: {violation.Description}";
        }
        return null;
    }

    private string Normalize(string subject, SchemaDefinition schema)
    {
        try
        {
            return _normalized.TryGetValue(schema, out var known) ? known : _normalized[schema] = Parse(subject, schema, validate: false).NormalizedText;
        }
        catch (InvalidSchemaException)
        {
            // Another registry may have accepted it. A new schema's error is reported when it is checked.
            return schema.Text;
        }
    }
}
