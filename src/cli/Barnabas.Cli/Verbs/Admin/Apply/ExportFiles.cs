using System.Text.RegularExpressions;
using Barnabas.Cli.Verbs.Admin.Acls;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Configuration.Providers;
using Barnabas.Protocol.Acls;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>Renders a snapshot as the files of a directory. Everything is sorted, so equal clusters give equal files. No I/O.</summary>
internal static partial class ExportFiles
{
    public const string Schemas = "schemas.yaml";
    public const string Connectors = "connectors.yaml";

    public static IReadOnlyList<string> Names { get; } = ["topics.yaml", "acls.yaml", "quotas.yaml", Schemas, Connectors];

    /// <summary>Returns the text of each file that has resources. The topics are always included.</summary>
    public static Dictionary<string, string> Render(ClusterSnapshot cluster)
    {
        var subjects = Sorted(cluster.Subjects).Where(pair => pair.Value.Versions.Count > 0).ToList();
        var variables = Variables(cluster).Select(name => $"#   {name}\n").ToList();
        YamlMappingNode[] documents =
        [
            new() { { "topics", Map(Sorted(cluster.Topics), (_, topic) => ToYaml(topic)) } },
            Map(("acls", List(Acls(cluster.Acls)))),
            Map(("quotas", List(cluster.Quotas.OrderBy(pair => $"{pair.Key}", StringComparer.Ordinal).Select(pair => ToYaml(pair.Key, pair.Value))))),
            Map(("registry", RegistrySettings(cluster, hasSubjects: subjects.Count > 0)), ("schemas", Map(subjects, (_, subject) => ToYaml(subject)))),
            Map(("connectors", Map(Sorted(cluster.Connectors), ToYaml))),
        ];
        var files = Names.Zip(documents).Where(file => file.Second.Children.Count > 0).ToDictionary(file => file.First, file => Emit(file.Second));
        if (variables.Count > 0)
            files[Connectors] = $"# The worker needs these secrets in its environment:\n{string.Concat(variables)}{files[Connectors]}";
        return files;
    }

    /// <summary>The environment variables that the exported connectors use.</summary>
    public static IEnumerable<string> Variables(ClusterSnapshot cluster) =>
        cluster
            .Connectors.SelectMany(pair => pair.Value.Secrets.Config.Keys.Select(key => SecretVariables.Replace(pair.Key, pair.Value.Secrets, key)))
            .SelectMany(ConfigVariables.Find)
            .Where(variable => variable.StartsWith("${env:", StringComparison.Ordinal) && !variable.Any(char.IsControl))
            .Select(variable => variable["${env:".Length..^1])
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static YamlMappingNode ToYaml(StoredTopic topic) =>
        Map(
            ("partitions", Text($"{topic.Partitions}")),
            ("replication.factor", Text($"{topic.ReplicationFactor}")),
            ("config", Map([.. topic.Overrides.Select(entry => (entry.Name, Text(entry.Value)))]))
        );

    private static IEnumerable<YamlNode> Acls(IEnumerable<AclBinding> acls) =>
        acls.GroupBy(acl => acl with { Operation = AclOperation.Any, PermissionType = AclPermissionType.Any })
            .OrderBy(group => $"{group.Key.Principal}\n{group.Key}", StringComparer.Ordinal)
            .Select(group =>
                Map(
                    ("principal", Text(group.Key.Principal)),
                    ("allow", Operations(group, AclPermissionType.Allow)),
                    ("deny", Operations(group, AclPermissionType.Deny)),
                    (AccessSections.KeyOf(group.Key.ResourceType), Text(group.Key.ResourceName)),
                    ("pattern", Text(group.Key.PatternType == PatternType.Prefixed ? "prefixed" : null)),
                    ("host", Text(group.Key.Host == AclBinding.Wildcard ? null : group.Key.Host))
                )
            );

    private static YamlSequenceNode Operations(IEnumerable<AclBinding> acls, AclPermissionType permission) =>
        new(acls.Where(acl => acl.PermissionType == permission).Select(acl => acl.Operation).Order().Select(one => Text(AclTexts.Operation(one))!))
        {
            Style = SequenceStyle.Flow,
        };

    private static YamlMappingNode ToYaml(QuotaEntity entity, IReadOnlyDictionary<string, double> values) =>
        Map([
            .. entity.Parts.Select(part => (part.Key, Text(part.Name))),
            .. Sorted(values).Select(pair => (pair.Key, Text(AccessPlanner.TextOf(pair.Value)))),
        ]);

    // An empty registry with the usual settings has no file, so that its export needs no registry.
    private static YamlMappingNode? RegistrySettings(ClusterSnapshot cluster, bool hasSubjects) =>
        cluster.Subjects.GetValueOrDefault(Definitions.Registry) is { } registry
        && (hasSubjects || registry.Settings.GetValueOrDefault(SubjectDefinition.Compatibility) != "BACKWARD")
            ? ToYaml(registry with { Mode = registry.Mode == "READWRITE" ? null : registry.Mode })
            : null;

    private static YamlMappingNode ToYaml(StoredSubject subject) =>
        Map([
            .. Sorted(subject.Settings).Select(pair => (pair.Key, Text(pair.Value))),
            ("mode", Text(subject.Mode)),
            ("versions", List(subject.Versions.Select(ToYaml))),
        ]);

    private static YamlMappingNode ToYaml(StoredSchema version) =>
        Map(
            ("version", Text($"{version.Version}")),
            ("id", Text($"{version.Id}")),
            ("maxId", Text(version.MaxId is { } highest ? $"{highest}" : null)),
            ("deleted", Text(version.IsDeleted ? "true" : null)),
            ("type", Text(version.Schema.Type.ToString().ToUpperInvariant())),
            (
                "references",
                List(
                    version.Schema.References.Select(one => Map(("name", Text(one.Name)), ("subject", Text(one.Subject)), ("version", Text($"{one.Version}"))))
                )
            ),
            ("schema", Text(version.Schema.Text))
        );

    private static YamlMappingNode ToYaml(string name, StoredConnector connector) =>
        Map(
            (
                "state",
                Text(
                    connector.Status.Instance.State is (ConnectorDefinition.Paused or ConnectorDefinition.Stopped) and var state
                        ? state.ToLowerInvariant()
                        : null
                )
            ),
            (
                "config",
                Map(Sorted(connector.Secrets.Config).Where(pair => pair.Key != "name"), (key, _) =>
                    Text(SecretVariables.Replace(name, connector.Secrets, key))!
                )
            )
        );

    private static IEnumerable<KeyValuePair<string, T>> Sorted<T>(IReadOnlyDictionary<string, T> all) => all.OrderBy(pair => pair.Key, StringComparer.Ordinal);

    private static YamlSequenceNode List(IEnumerable<YamlNode> items) => new(items);

    private static YamlMappingNode Map<T>(IEnumerable<KeyValuePair<string, T>> all, Func<string, T, YamlNode> convert) =>
        Map([.. all.Select(pair => (pair.Key, convert(pair.Key, pair.Value)))]);

    // Omits the members that are null or empty collections.
    private static YamlMappingNode Map(params (string Key, YamlNode? Value)[] members) =>
        new(
            from member in members
            where member.Value is not (null or YamlMappingNode { Children.Count: 0 } or YamlSequenceNode { Children.Count: 0 })
            select KeyValuePair.Create(Text(member.Key)!, member.Value)
        );

    // The emitter quotes what YAML's syntax requires, but not keywords, and it does not preserve all white space in the other styles.
    private static YamlNode? Text(string? text) =>
        text is null
            ? null
            : new YamlScalarNode(text)
            {
                Style =
                    Keyword().IsMatch(text) ? ScalarStyle.DoubleQuoted
                    : OneLine().IsMatch(text) ? ScalarStyle.Plain
                    : Lines().IsMatch(text) ? ScalarStyle.Literal
                    : ScalarStyle.DoubleQuoted,
            };

    private static string Emit(YamlMappingNode document)
    {
        using var text = new StringWriter();
        new YamlStream(new YamlDocument(document)).Save(
            new Emitter(text, EmitterSettings.Default.WithNewLine("\n").WithIndentedSequences()),
            assignAnchors: false
        );
        var yaml = text.ToString();
        return yaml.EndsWith("\n...\n", StringComparison.Ordinal) ? yaml[..^"...\n".Length] : yaml;
    }

    [GeneratedRegex(@"\A(|~|null|default|<<|yes|no|on|off|y|n)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Keyword();

    [GeneratedRegex(@"\A[ -~\p{L}]+\z")]
    private static partial Regex OneLine();

    [GeneratedRegex(@"\A[!-~\p{L}][ -~\p{L}\n]*[!-~\p{L}]\n?\z")]
    private static partial Regex Lines();
}
