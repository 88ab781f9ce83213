using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>Reads subjects and the settings of the registry.</summary>
internal static class SchemaSection
{
    private static readonly string[] VersionKeys = ["file", "schema", "type", "references", "version", "id", "maxId", "deleted"];

    public static SubjectDefinition ReadRegistry(YamlValue registry) => Read(registry.Allowing([.. SubjectDefinition.SettingKeys, "mode"]), []);

    /// <summary>Reads a subject that has a list of versions, or the keys of a single version.</summary>
    public static SubjectDefinition ReadSubject(YamlValue subject, Func<YamlValue, string> readFile)
    {
        var list = subject["versions"];
        subject.Allowing([.. SubjectDefinition.SettingKeys, "mode", "versions", .. list is null ? VersionKeys : []]);
        var versions = list?.Items.ConvertAll(version => version.Allowing(VersionKeys))
            ?? (subject.Members.Count == 0 || subject.Members.Keys.Any(key => VersionKeys.Contains(key)) ? [subject] : []);
        return Read(subject, versions.ConvertAll(version => ReadVersion(version, readFile)));
    }

    private static SubjectDefinition Read(YamlValue subject, List<VersionDefinition> versions) =>
        new(
            subject.Place,
            subject
                .Members.Where(member => SubjectDefinition.SettingKeys.Contains(member.Key))
                .ToDictionary(member => member.Key, member => new Located<string>(ReadSetting(member.Key, member.Value), member.Value.Place)),
            subject["mode"] is { } mode ? new(mode.OneOf("READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"), mode.Place) : null,
            versions
        );

    private static string ReadSetting(string key, YamlValue value) =>
        key switch
        {
            SubjectDefinition.Compatibility => value.OneOf([.. CompatibilityLevels.All]),
            "compatibilityPolicy" => value.OneOf("STRICT", "LENIENT"),
            "compatibilityGroup" => value.Name,
            _ => value.OneOf("true", "false"),
        };

    private static VersionDefinition ReadVersion(YamlValue version, Func<YamlValue, string> readFile)
    {
        var (file, inline) = (version["file"], version["schema"]);
        if (file is null == inline is null)
            throw version.Place.Error("A version needs either the key file or the key schema.");
        var text = file is null ? inline!.Text : readFile(file);
        // A .json file can hold Avro or JSON Schema, and an Avro schema is often a valid JSON Schema too.
        var type = version["type"]?.OneOf("AVRO", "PROTOBUF", "JSON")
            ?? Path.GetExtension(file?.Text)?.ToLowerInvariant() switch
            {
                ".avsc" => "AVRO",
                ".proto" => "PROTOBUF",
                _ => throw version.Place.Error("The key type is missing. Write AVRO, PROTOBUF or JSON."),
            };
        List<SchemaReference> references =
        [
            .. from item in version["references"]?.Items ?? []
            let reference = item.Allowing("name", "subject", "version")
            select new SchemaReference(reference.Required("name").Name, reference.Required("subject").Name, reference.Required("version").ToInt(1).Value),
        ];
        var isDeleted = version["deleted"]?.OneOf("true", "false") == "true";
        if (isDeleted && (version["version"] is null || version["id"] is null))
            throw version.Place.Error("A deleted version needs the keys version and id.");
        if (version["maxId"] is { } highest && version["id"] is null)
            throw highest.Place.Error("It needs the key id.");
        return new(
            (file ?? inline)!.Place,
            new(text, Enum.Parse<SchemaType>(type, ignoreCase: true)) { References = references },
            version["version"]?.ToInt(1).Value,
            version["id"]?.ToInt(0).Value,
            isDeleted
        )
        {
            MaxId = version["maxId"]?.ToInt(0).Value,
        };
    }
}
