using System.Net;
using System.Text.Json;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.SchemaRegistry;

namespace Barnabas.Cli.Verbs.Admin.Apply.Clients;

/// <summary>Reads and changes the subjects of a schema registry. A failed read throws <see cref="SchemaRegistryException"/>.</summary>
internal sealed class RegistryResources(SchemaRegistryClient client, CancellationToken stop)
{
    private const int MaxParallelReads = 8;

    private static readonly string[] UnsupportedSettings = ["alias", "defaultMetadata", "defaultRuleSet", "overrideMetadata", "overrideRuleSet"];
    private static readonly string[] UnsupportedFields = ["metadata", "ruleSet"];

    /// <summary>Returns the ID of the registry's Kafka cluster, or null if it does not report one.</summary>
    public async Task<string?> ReadClusterIdAsync() =>
        Member(Member(Member(await FindAsync("/v1/metadata/id"), "scope"), "clusters"), "kafka-cluster")?.ToString();

    /// <summary>Lists the subjects, including the soft-deleted ones, whose IDs records may still carry.</summary>
    public async Task<List<string>> ListAsync() =>
        Items(await client.SendAsync(HttpMethod.Get, "/subjects?deleted=true", null, "list the subjects", stop)).ConvertAll(name => $"{name}");

    /// <summary>Whether the user may read a subject that no permission names, and so all subjects.</summary>
    public async Task<bool> MayReadAsync(string subject)
    {
        try
        {
            await FindAsync($"/subjects/{subject}/versions");
            return true;
        }
        catch (SchemaRegistryException error) when (error.Status == HttpStatusCode.Forbidden)
        {
            return false;
        }
    }

    /// <summary>Reads subjects, those that their schemas refer to, and the registry's settings.</summary>
    public async Task ReadAsync(IEnumerable<string> subjects, ClusterSnapshot snapshot)
    {
        for (var pending = subjects.Append(Definitions.Registry).Distinct().ToList(); pending.Count > 0; )
        {
            foreach (var batch in pending.Chunk(MaxParallelReads))
            {
                foreach (var (name, subject) in batch.Zip(await Task.WhenAll(batch.Select(ReadSubjectAsync))))
                    snapshot.Subjects[name] = subject;
            }
            var references =
                from name in pending
                from version in snapshot.Subjects[name].Versions
                from reference in version.Schema.References
                select StoredSubject.TargetOf(name, reference);
            pending = [.. references.Except(snapshot.Subjects.Keys)];
        }
    }

    /// <summary>Reads the schemas that already have the IDs of the versions to import.</summary>
    public async Task ReadIdsAsync(Definitions wanted, ClusterSnapshot snapshot)
    {
        var ids =
            from subject in wanted.Subjects
            from version in subject.Value.Versions
            where version.Id is not null && !snapshot.Subjects[subject.Key].Versions.Exists(stored => stored.Id == version.Id && !stored.IsDeleted)
            select (Context: StoredSubject.ContextOf(subject.Key), Id: version.Id!.Value);
        foreach (var (context, id) in ids.Distinct())
        {
            if (await FindAsync($"/schemas/ids/{id}?subject={Uri.EscapeDataString(context.Length > 0 ? context : ":.:")}") is { } schema)
                snapshot.SchemasById[(context, id)] = ToSchema(schema);
        }
    }

    /// <summary>Sets <see cref="StoredSchema.MaxId"/> in the version with the highest ID of each context.</summary>
    public async Task ReadMaxIdsAsync(ClusterSnapshot snapshot)
    {
        var versions = snapshot
            .Subjects.OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .SelectMany(pair => pair.Value.Versions, (pair, one) => (pair.Key, one));
        foreach (var (name, last) in versions.GroupBy(use => StoredSubject.ContextOf(use.Key)).Select(context => context.MaxBy(use => use.one.Id)).ToList())
        {
            var (all, found) = (
                snapshot.Subjects[name].Versions,
                await FindAsync($"/schemas/ids/{last.Id}?fetchMaxId=true&subject={Uri.EscapeDataString(name)}")
            );
            if (Member(found, "maxId")?.GetInt32() is { } highest && highest > last.Id)
                all[all.IndexOf(last)] = last with { MaxId = highest };
        }
    }

    /// <summary>Makes a change, or only tests its schema's compatibility. Returns the rejection, or null.</summary>
    public async Task<Problem?> SendAsync(RegistryChange change, bool validateOnly)
    {
        try
        {
            if (!validateOnly)
                await client.SendAsync(change.Method, change.Path, change.Body, "change the registry", stop);
            if (!validateOnly || !change.IsTestable)
                return null;
            var result = await client.SendAsync(HttpMethod.Post, $"/compatibility{change.Path}?verbose=true", change.Body, "test the schema", stop);
            var reasons = Items(Member(result, "messages"))
                .Select(reason => $"{reason}")
                .Where(text => !text.StartsWith("{oldSchema:", StringComparison.Ordinal));
            return Member(result, "is_compatible")?.ValueKind == JsonValueKind.True
                ? null
                : new(change.Place, $"The schema is incompatible with the subject: {string.Join(' ', reasons)}");
        }
        catch (SchemaRegistryException error)
        {
            return new(change.Place, error.Message);
        }
    }

    private static JsonElement? Member(JsonElement? json, string name) =>
        json is { ValueKind: JsonValueKind.Object } members && members.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    private static List<JsonElement> Items(JsonElement? json) => json is { ValueKind: JsonValueKind.Array } items ? [.. items.EnumerateArray()] : [];

    private static SchemaDefinition ToSchema(JsonElement json) =>
        new($"{Member(json, "schema")}", Enum.Parse<SchemaType>(Member(json, "schemaType")?.ToString() ?? "AVRO", ignoreCase: true))
        {
            References = Items(Member(json, "references"))
                .ConvertAll(item => new SchemaReference($"{Member(item, "name")}", $"{Member(item, "subject")}", item.GetProperty("version").GetInt32())),
        };

    private async Task<StoredSubject> ReadSubjectAsync(string name)
    {
        var suffix = name == Definitions.Registry ? "" : "/" + Uri.EscapeDataString(name);
        var config = await FindAsync("/config" + suffix);
        var settings = new Dictionary<string, string>();
        foreach (var key in SubjectDefinition.SettingKeys)
        {
            if (Member(config, key == SubjectDefinition.Compatibility ? "compatibilityLevel" : key) is { } value)
                settings[key] = value.ValueKind == JsonValueKind.String ? value.ToString() : value.GetRawText();
        }
        var (versions, unsupported) = (new List<StoredSchema>(), UnsupportedSettings.Where(key => Member(config, key) is not null).ToList());
        if (name != Definitions.Registry && await ListVersionsAsync("?deleted=true") is [_, ..] all)
        {
            var live = await ListVersionsAsync("");
            foreach (var number in all)
            {
                if (await FindAsync($"/subjects{suffix}/versions/{number}?deleted=true") is not { } version)
                    continue;
                versions.Add(new(number, version.GetProperty("id").GetInt32(), ToSchema(version), IsDeleted: !live.Contains(number)));
                unsupported.AddRange(UnsupportedFields.Where(field => Member(version, field) is not null));
            }
        }
        return new(settings, Member(await FindAsync("/mode" + suffix), "mode")?.ToString(), versions) { Unsupported = [.. unsupported.Distinct()] };

        async Task<List<int>> ListVersionsAsync(string query) =>
            [.. Items(await FindAsync($"/subjects{suffix}/versions{query}")).Select(one => one.GetInt32()).Order()];
    }

    private async Task<JsonElement?> FindAsync(string path)
    {
        try
        {
            return await client.SendAsync(HttpMethod.Get, path, null, $"read {path.Split('?')[0]} from the schema registry", stop);
        }
        // A wrong URL gives 404 too, so the global configuration must exist.
        catch (SchemaRegistryException error) when (error.Status == HttpStatusCode.NotFound && path != "/config")
        {
            return null;
        }
    }
}
