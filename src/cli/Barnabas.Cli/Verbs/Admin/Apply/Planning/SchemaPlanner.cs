using System.Text.Json.Nodes;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>Plans the changes of a registry by playing them on a copy of its subjects. A schema with an ID needs the import mode.</summary>
internal sealed class SchemaPlanner(Plan plan, Definitions wanted, ClusterSnapshot cluster)
{
    private const string Import = "IMPORT";
    private const string ReadWrite = "READWRITE";

    private readonly SchemaHistory _history = new(cluster);
    private readonly Dictionary<string, string?> _modes = cluster.Subjects.ToDictionary(pair => pair.Key, pair => pair.Value.Mode);
    private readonly Dictionary<(string, int), SchemaDefinition> _byId = new(cluster.SchemasById);
    private readonly HashSet<string> _appended = [];

    public void Add()
    {
        var subjects = wanted.Subjects.OrderBy(pair => pair.Key != Definitions.Registry).ToList();
        foreach (var (name, subject) in subjects)
        {
            if (subject.Mode?.Value == ReadWrite && (name == Definitions.Registry || IsReadOnly(name)))
                SetMode(name, ReadWrite);
            Try(() => Configure(name, subject));
        }

        // A schema follows its references. Schemas with IDs are first, so that the registry does not assign their IDs to others.
        var pending = subjects.ConvertAll(pair => (Name: pair.Key, Versions: new Queue<VersionDefinition>(pair.Value.Versions)));
        for (var hasProgress = true; hasProgress; )
            hasProgress = RegisterReady(pending, version => version.Id is not null) || RegisterReady(pending, _ => true);
        foreach (var (name, version) in pending.Where(subject => subject.Versions.Count > 0).Select(subject => (subject.Name, subject.Versions.Peek())))
        {
            var missing = version.Schema.References.First(reference => _history.Find(name, reference) is null);
            plan.Errors.Add(
                new(version.Place, $"It refers to version {missing.Version} of {missing.Subject}, which neither exists nor can be registered first.")
            );
        }

        foreach (var (name, subject) in Enumerable.Reverse(subjects))
            SetMode(name, subject.Mode?.Value ?? UsualMode(name));
    }

    private static string PathOf(string resource, string subject) => subject == Definitions.Registry ? resource : $"{resource}/{Uri.EscapeDataString(subject)}";

    private bool RegisterReady(List<(string Name, Queue<VersionDefinition> Versions)> pending, Predicate<VersionDefinition> isSelected)
    {
        var hasProgress = false;
        foreach (var (name, versions) in pending)
        {
            while (versions.TryPeek(out var next) && isSelected(next) && next.Schema.References.All(reference => _history.Find(name, reference) is not null))
            {
                hasProgress = true;
                Try(() => Register(name, versions.Dequeue(), isLast: versions.Count == 0));
            }
        }
        return hasProgress;
    }

    private void Try(Action step)
    {
        try
        {
            step();
        }
        catch (DefinitionException error)
        {
            plan.Errors.Add(new(error.Place, error.Message));
        }
    }

    private void Configure(string name, SubjectDefinition subject)
    {
        var stored = cluster.Subjects[name].Settings;
        if (subject.Settings.Where(pair => stored.GetValueOrDefault(pair.Key) != pair.Value.Value).ToList() is not [_, ..] changed)
            return;
        RequireWritable(name, subject.Place);
        var body = new JsonObject();
        foreach (var (key, (value, _)) in changed)
            body[key] = bool.TryParse(value, out var flag) ? JsonValue.Create(flag) : JsonValue.Create(value);
        plan.Changes.Add(
            new RegistryChange(name, HttpMethod.Put, PathOf("/config", name), body, subject.Place)
            {
                Differences = changed.ConvertAll(pair => new Difference(pair.Key, stored.GetValueOrDefault(pair.Key), pair.Value.Value, pair.Value.Place)),
            }
        );
    }

    private void Register(string name, VersionDefinition version, bool isLast)
    {
        var (place, schema, number, id, isDeleted) = version;
        var all = _history.Of(name);
        var live = all.FindAll(old => !old.IsDeleted);
        if ((isDeleted ? all : live).FindLast(old => (number ?? old.Version) == old.Version && _history.AreEqual(name, old.Schema, schema)) is { } same)
        {
            if ((id ?? same.Id) != same.Id)
                throw place.Error($"The schema is registered with the ID {same.Id}. Correct or remove the key id.");
            if (same.Id is not null && _appended.Contains(name))
                throw place.Error($"This is version {same.Version}, so the new schema that is listed before it would follow it. List new schemas last.");
            if (isDeleted && !same.IsDeleted)
                plan.Warnings.Add(new(place, $"Version {number} is not deleted in the registry. Delete it there, or remove the key deleted."));
            if (isLast && !isDeleted && same.Version < live[^1].Version)
                plan.Warnings.Add(new(place, $"This is version {same.Version}, but the subject's latest version is {live[^1].Version}."));
            return;
        }

        var next = all.Select(old => old.Version).DefaultIfEmpty().Max() + 1;
        if (all.Find(old => old.Version == number) is { } taken)
            throw place.Error($"Version {number} {(taken.IsDeleted ? "was deleted" : "has another schema")}. Add the schema without the keys version and id.");
        if (id is null && (number ?? next) != next)
            throw place.Error($"The subject's next version is {next}. Correct or remove the key version.");
        if (
            id is { } own
            && !_byId.TryAdd((StoredSubject.ContextOf(name), own), schema)
            && !_history.AreEqual(name, _byId[(StoredSubject.ContextOf(name), own)], schema)
        )
            throw place.Error($"The ID {id} belongs to another schema. Remove the key id to let the registry assign one.");
        RequireWritable(name, place);
        var isTestable = Check(name, version, isDeleted ? [] : live);

        if (id is null)
            SetMode(name, UsualMode(name));
        else if (EffectiveMode(name) != Import)
            SetMode(name, Import);
        if (id is null && EffectiveMode(name) == Import)
            throw place.Error("The subject is in the mode IMPORT, so the schema needs the key id.");
        if (id is null)
            _appended.Add(name);
        _history.Add(name, new(number ?? next, id, schema, isDeleted));
        plan.Changes.Add(
            new RegistryChange(name, HttpMethod.Post, $"{PathOf("/subjects", name)}/versions", BodyOf(version, number ?? next), place)
            {
                IsCreation = true,
                IsTestable = isTestable,
                Differences = [new("version", null, id is null ? $"{next}" : $"{number ?? next} (ID {id}{(isDeleted ? ", deleted" : "")})", place)],
            }
        );
    }

    // Returns true if the registry can test the compatibility instead, which requires that the test depends on no other change.
    private bool Check(string name, VersionDefinition version, List<StoredSchema> live)
    {
        var stored = cluster.Subjects[name];
        try
        {
            var parsed = _history.Parse(name, version.Schema, validate: version.Id is null);
            // An imported history may have been registered under other levels.
            if (live.Count == 0 || (version.Id is not null && (stored.Versions.Count == 0 || (stored.Mode ?? _modes[Definitions.Registry]) == Import)))
                return false;
            var scopes = version
                .Schema.References.Select(reference => StoredSubject.TargetOf(name, reference))
                .Append(name)
                .Append(Definitions.Registry)
                .ToHashSet();
            if (!plan.Changes.OfType<RegistryChange>().Any(change => scopes.Contains(change.Subject)))
                return true;
            var level = SettingOf(name, SubjectDefinition.Compatibility) ?? "BACKWARD";
            return _history.FindIncompatibility(name, parsed, live, level, SettingOf(name, "compatibilityPolicy") == "LENIENT") is { } reason
                ? throw version.Place.Error(reason)
                : false;
        }
        catch (InvalidSchemaException error)
        {
            throw version.Place.Error($"Invalid schema: {error.Message}");
        }
    }

    private static JsonObject BodyOf(VersionDefinition definition, int version)
    {
        var (_, schema, _, id, isDeleted) = definition;
        var body = new JsonObject
        {
            ["schemaType"] = schema.Type.ToString().ToUpperInvariant(),
            ["schema"] = schema.Text,
            ["references"] = new JsonArray([
                .. schema.References.Select(reference => new JsonObject
                {
                    ["name"] = reference.Name,
                    ["subject"] = reference.Subject,
                    ["version"] = reference.Version,
                }),
            ]),
        };
        if (id is not null)
            (body["id"], body["version"]) = (id, version);
        if (definition.MaxId is { } highest)
            body["maxId"] = highest;
        if (isDeleted)
            body["deleted"] = true;
        return body;
    }

    private string? SettingOf(string name, string key) =>
        wanted.Subjects.GetValueOrDefault(name)?.Settings.GetValueOrDefault(key)?.Value
        ?? cluster.Subjects[name].Settings.GetValueOrDefault(key)
        ?? (name == Definitions.Registry ? null : SettingOf(Definitions.Registry, key));

    // The subject's own mode outside of an import. An import mode that the definition does not ask for remains from an interrupted run.
    private string? UsualMode(string name) =>
        wanted.Subjects[name] switch
        {
            { Mode.Value: ReadWrite } => ReadWrite,
            { Mode.Value: not Import }
            or { Mode: null } when cluster.Subjects[name].Mode == Import && wanted.Subjects[name].Versions.Exists(one => one.Id is not null) => null,
            _ => cluster.Subjects[name].Mode,
        };

    private string? EffectiveMode(string name) =>
        _modes[Definitions.Registry] is "READONLY_OVERRIDE" and var all ? all : _modes[name] ?? _modes[Definitions.Registry];

    private bool IsReadOnly(string name) => EffectiveMode(name) is "READONLY" or "READONLY_OVERRIDE";

    private void RequireWritable(string name, Place place)
    {
        if (IsReadOnly(name))
            throw place.Error($"The registry accepts no change in the mode {EffectiveMode(name)}. Set mode: READWRITE.");
    }

    private void SetMode(string name, string? mode)
    {
        if (_modes[name] == mode)
            return;
        var place = wanted.Subjects[name].Mode?.Place ?? wanted.Subjects[name].Place;
        var change = mode is null
            ? new RegistryChange(name, HttpMethod.Delete, PathOf("/mode", name), null, place)
            : new RegistryChange(name, HttpMethod.Put, PathOf("/mode", name) + "?force=true", new() { ["mode"] = mode }, place);
        plan.Changes.Add(change with { Differences = [new("mode", _modes[name], mode, place)] });
        _modes[name] = mode;
    }
}
