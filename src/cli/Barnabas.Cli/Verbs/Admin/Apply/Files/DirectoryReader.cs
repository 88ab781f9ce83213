using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Admin.Apply.Files;

/// <summary>Reads the definitions in a directory and its subdirectories. Every file is used, hidden, documentation, or reported.</summary>
internal sealed partial class DirectoryReader
{
    private const int MaxDepth = 8;
    private const int MaxEntries = 20_000;
    private const int MaxMebibytes = 32;

    private static readonly string[] Extensions = [".yaml", ".yml", ".json", ".properties"];
    private static readonly string[] Sections = ["topics", "acls", "quotas", "schemas", "registry", "connectors"];

    private readonly Definitions _found = new();
    private readonly HashSet<string> _schemaFiles = [];

    private DirectoryReader() { }

    /// <summary>Reads a directory or a single file. Problems are in <see cref="Definitions.Errors"/>.</summary>
    public static Definitions Read(string path)
    {
        var reader = new DirectoryReader();
        reader._found.Collect(() => reader.ReadAll(path));
        return reader._found;
    }

    /// <summary>Lists the files of a directory that could define a resource.</summary>
    /// <exception cref="DefinitionException">The directory is unreadable or exceeds a limit.</exception>
    public static IEnumerable<string> FindDefinitionFiles(string directory) =>
        List(directory).Where(file => IsYaml(file) || (MayBeConnector(file) && ConnectorFileReader.IsConnector(file, ReadText(file))));

    private static bool IsYaml(string file) => Path.GetExtension(file).ToLowerInvariant() is ".yaml" or ".yml";

    private static bool MayBeConnector(string file) => Path.GetExtension(file).ToLowerInvariant() is ".json" or ".properties";

    private static List<string> List(string root)
    {
        var (files, count) = (new List<string>(), 0);
        Visit(root, 0);
        return files;

        void Visit(string directory, int depth)
        {
            foreach (var entry in Guard(new(directory), () => Directory.GetFileSystemEntries(directory)).Order(StringComparer.Ordinal))
            {
                if (Path.GetFileName(entry).StartsWith('.'))
                    continue;
                if (++count > MaxEntries || depth > MaxDepth)
                    throw new Place(root).Error($"The directory has more than {MaxEntries} files or {MaxDepth} levels.");
                if (Directory.Exists(entry))
                    Visit(entry, depth + 1);
                else
                    files.Add(entry);
            }
        }
    }

    private static string ReadText(string file, Place? referrer = null)
    {
        var place = referrer ?? new(file);
        return Guard(place, () =>
        {
            using var stream = File.OpenRead(file);
            if (!stream.CanSeek || stream.Length > MaxMebibytes << 20)
                throw place.Error($"Expected a regular file of at most {MaxMebibytes} MiB.");
            return file.EndsWith(".properties", StringComparison.OrdinalIgnoreCase) ? PropertiesFile.ReadText(file) : TextFile.Read(file);
        });
    }

    private static T Guard<T>(Place place, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ConfigException or HostException or ArgumentException)
        {
            throw place.Error(error.Message);
        }
    }

    private void ReadAll(string path)
    {
        if (!Path.Exists(path))
            throw new Place(path).Error("The directory does not exist.");
        var files = Directory.Exists(path) ? List(path) : [path];
        foreach (var file in files.Where(IsYaml))
            _found.Collect(() => YamlReader.Read(file, ReadText(file)).ForEach(ReadDocument));
        foreach (var file in files.Where(file => !IsYaml(file) && !_schemaFiles.Contains(Path.GetFullPath(file))))
            _found.Collect(() => ReadOther(file));
        if (!files.Exists(IsYaml) && _found is { Connectors.Count: 0, Errors: [] })
            throw new Place(path).Error("The directory has no YAML file and no connector file.");
    }

    private void ReadOther(string file)
    {
        var (name, extension) = (Path.GetFileName(file), Path.GetExtension(file));
        if (MayBeConnector(file) && ReadText(file) is var text && ConnectorFileReader.IsConnector(file, text))
            ConnectorFileReader.Read(file, text, _found);
        else if (MistypedName().IsMatch(name))
            throw new Place(file).Error($"The name must end in one of {string.Join(", ", Extensions)}. Rename or remove the file.");
        else if (extension is ".avsc" or ".proto" or ".json")
            _found.Warnings.Add(new(new(file), "Ignored, because it is not a connector and no entry under schemas names it."));
        else if (!Documentation().IsMatch(name))
            _found.Warnings.Add(new(new(file), "Ignored, because it is neither YAML nor a connector."));
    }

    private void ReadDocument(YamlValue document)
    {
        // As in Compose files, keys that start with x- hold anchors.
        foreach (var (key, section) in document.Members.Where(member => !member.Key.StartsWith("x-", StringComparison.Ordinal)))
            _found.Collect(() => ReadSection(key, section));
    }

    private void ReadSection(string key, YamlValue section)
    {
        switch (key)
        {
            case "topics":
                ForEachMember((name, topic) => Definitions.Add(_found.Topics, name, TopicSection.Read(name, topic)));
                break;
            case "acls":
                section.Items.ForEach(entry => _found.Collect(() => AccessSections.ReadAcls(entry, _found.Acls)));
                break;
            case "quotas":
                section.Items.ForEach(entry => _found.Collect(() => AccessSections.ReadQuota(entry, _found.Quotas)));
                break;
            case "schemas":
                ForEachMember((name, subject) => Definitions.Add(_found.Subjects, name, SchemaSection.ReadSubject(subject, ReadSchemaFile)));
                break;
            case "registry":
                Definitions.Add(_found.Subjects, Definitions.Registry, SchemaSection.ReadRegistry(section));
                break;
            case "connectors":
                ForEachMember((name, connector) => ConnectorFileReader.Read(name, connector, _found));
                break;
            default:
                throw section.UnknownKey(key, Sections);
        }

        void ForEachMember(Action<string, YamlValue> read)
        {
            foreach (var (name, value) in section.Members)
                _found.Collect(() => read(name.Length > 0 ? name : throw value.Place.Error("The name is empty."), value));
        }
    }

    private string ReadSchemaFile(YamlValue name)
    {
        var file = Guard(name.Place, () => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(name.Place.File)!, name.Name.Replace('\\', '/'))));
        _schemaFiles.Add(file);
        return ReadText(file, name.Place);
    }

    // Notepad appends .txt.
    [GeneratedRegex(
        @"\.(y[aml]{2,4}|j[son]{2,3}|jsonc|prop[a-z]*|(ya?ml|json|properties)\.txt)\s*$(?<!\.(json|properties))|^(topics|acls|quotas|schemas|connectors)$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex MistypedName();

    [GeneratedRegex(@"^(README|LICENSE|NOTICE|CODEOWNERS)|\.(md|rst|adoc|png|svg)$", RegexOptions.IgnoreCase)]
    private static partial Regex Documentation();
}
