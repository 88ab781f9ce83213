using Barnabas.Configuration;
using Barnabas.Configuration.Topics;
using static Barnabas.Cli.Tests.Reference.ReferencePage;

namespace Barnabas.Cli.Tests.Reference;

public sealed class ConfigurationReferenceTests
{
    private static readonly string[] Headings = ["key", "description", "type", "default", "valid values"];

    [Fact]
    public void Broker_page_matches_the_key_definitions()
    {
        var page = new ReferencePage("broker-configuration");
        var keys = ConfigDefinitions.Broker.Keys.Concat(ConfigDefinitions.BrokerExtras.Keys).OrderBy(key => key.Name, StringComparer.Ordinal);
        AddKeysByStatus(page, keys, "update", DescribeUpdateMode);
        page.Verify();
    }

    [Fact]
    public void Topic_page_matches_the_key_definitions()
    {
        var page = new ReferencePage("topic-configuration");
        AddKeysByStatus(page, ConfigDefinitions.Topic.Keys, "broker keys", key => string.Join(", ", TopicConfigSynonyms.BrokerKeys(key.Name).Select(Code)));
        page.Verify();
    }

    [Fact]
    public void Group_page_matches_the_key_definitions()
    {
        var page = new ReferencePage("group-configuration");
        AddKeysByStatus(page, ConfigDefinitions.Group.Keys, "", _ => "");
        page.Verify();
    }

    [Fact]
    public void Client_page_matches_the_key_definitions()
    {
        (string Title, ConfigDefinition Definition)[] clients =
        [
            ("Producer", ConfigDefinitions.Producer),
            ("Consumer", ConfigDefinitions.Consumer),
            ("Admin client", ConfigDefinitions.Admin),
        ];
        var page = new ReferencePage("client-configuration");
        foreach (var (title, definition) in clients)
            AddSection(title, definition.Keys.Where(key => !IsCommon(key)));
        AddSection("All clients", ConfigDefinitions.Producer.Keys.Where(IsCommon));
        AddSection("Streams", ConfigDefinitions.Streams.Keys);
        AddSection("Client metrics subscriptions", ConfigDefinitions.ClientMetrics.Keys);
        page.Verify();

        bool IsCommon(ConfigKey key) =>
            clients.All(client => client.Definition.TryGet(key.Name, out var other) && Describe(other).SequenceEqual(Describe(key)));

        void AddSection(string title, IEnumerable<ConfigKey> keys)
        {
            page.AddBlock($"## {title}");
            page.AddTable(Headings, keys.Select(Describe));
        }
    }

    private static void AddKeysByStatus(ReferencePage page, IEnumerable<ConfigKey> keys, string extraHeading, Func<ConfigKey, string> extraCell)
    {
        var byStatus = keys.ToLookup(key => key.Status == ConfigKeyStatus.ImplementedStatically ? ConfigKeyStatus.Implemented : key.Status);
        page.AddBlock("## Implemented");
        page.AddTable([.. Headings, extraHeading], byStatus[ConfigKeyStatus.Implemented].Select(key => (string[])[.. Describe(key), extraCell(key)]));
        foreach (var group in byStatus.Where(group => group.Key != ConfigKeyStatus.Implemented).OrderBy(group => group.Key))
        {
            page.AddBlock(group.Key == ConfigKeyStatus.NotApplicable ? "## Not applicable" : $"## {group.Key}");
            page.AddTable(
                ["key", "meaning in Apache Kafka", "note"],
                group.Select(key => new[] { Code(key.Name), Escape(key.Documentation), Escape(key.StatusReason ?? "") })
            );
        }
    }

    private static string[] Describe(ConfigKey key) =>
        [
            Code(key.Name),
            Escape(key.Documentation),
            key.Type.ToString().ToLowerInvariant(),
            key.HasDefault ? Code(key.Default) : "(required)",
            Code(key.Validator?.Describe()),
        ];

    private static string DescribeUpdateMode(ConfigKey key) =>
        key switch
        {
            { Status: ConfigKeyStatus.ImplementedStatically } => "file only",
            { UpdateMode: ConfigUpdateMode.PerBroker } => "per-broker",
            { UpdateMode: ConfigUpdateMode.ClusterWide } => "cluster-wide",
            _ => "read-only",
        };
}
