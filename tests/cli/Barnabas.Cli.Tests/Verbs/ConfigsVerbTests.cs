using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Admin.Configs;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class ConfigsVerbTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task Quotas_of_users_and_clients_are_set_shown_and_removed()
    {
        Assert.Equal(
            "Completed updating config for user anna.\n",
            await OutAsync("--alter", "--entity-type", "users", "--entity-name", "anna", "--add-config", "producer_byte_rate=1024,request_percentage=12.5")
        );
        Assert.Equal(
            "Completed updating config for user anna.\n",
            await OutAsync(
                "--alter",
                "--entity-type",
                "users",
                "--entity-name",
                "anna",
                "--entity-type",
                "clients",
                "--entity-default",
                "--add-config",
                "consumer_byte_rate=7"
            )
        );
        Assert.Equal(
            "Quota configs for user-principal 'anna' are producer_byte_rate=1024.0, request_percentage=12.5\n",
            await OutAsync("--describe", "--entity-type", "users", "--entity-name", "anna")
        );
        Assert.Equal(
            "Quota configs for user-principal 'anna', the default client-id are consumer_byte_rate=7.0\n",
            await OutAsync("--describe", "--user", "anna", "--client-defaults")
        );
        Assert.Equal(
            "Completed updating config for user anna.\n",
            await OutAsync("--alter", "--user", "anna", "--delete-config", "producer_byte_rate,request_percentage")
        );
        Assert.Equal("", await OutAsync("--describe", "--user", "anna"));
    }

    [Fact]
    public async Task Per_IP_and_default_IP_quotas_can_be_set()
    {
        Assert.Equal(
            "Completed updating default config for ips in the cluster.\n",
            await OutAsync("--alter", "--ip-defaults", "--add-config", "connection_creation_rate=1000")
        );
        Assert.Equal(
            "Completed updating config for ip 10.2.3.4.\n",
            await OutAsync("--alter", "--entity-type", "ips", "--entity-name", "10.2.3.4", "--add-config", "connection_creation_rate=20")
        );
        Assert.Equal(
            "Quota configs for ip '10.2.3.4' are connection_creation_rate=20.0\n",
            await OutAsync("--describe", "--entity-type", "ips", "--entity-name", "10.2.3.4")
        );
        Assert.Contains("Quota configs for the default ip are connection_creation_rate=1000.0\n", await OutAsync("--describe", "--entity-type", "ips"));
    }

    [Fact]
    public async Task Delete_config_accepts_unset_keys_and_spaces_between_keys()
    {
        Assert.Equal(0, (await broker.RunAsync("kafka-topics", "--create", "--topic", "plain")).Status);
        Assert.Equal(
            "Completed updating config for topic plain.\n",
            await OutAsync("--alter", "--topic", "plain", "--delete-config", "retention.ms, segment.ms,")
        );
        Assert.Equal(
            "Completed updating default config for brokers in the cluster.\n",
            await OutAsync("--alter", "--broker-defaults", "--delete-config", "log.cleaner.threads")
        );
        Assert.Equal(
            "Completed updating config for broker 1.\n",
            await OutAsync("--alter", "-entity-type", "brokers", "-entity-name", "1", "--delete-config", "log.cleaner.threads")
        );
        Assert.Equal("Completed updating config for group g.\n", await OutAsync("--alter", "--group", "g", "--delete-config", "consumer.session.timeout.ms"));
        Assert.Equal("Completed updating config for client-metric m.\n", await OutAsync("--alter", "--client-metrics", "m", "--delete-config", "interval.ms"));
    }

    [Theory]
    [InlineData(
        "Only quota configs can be added for 'clients' using --bootstrap-server. Unexpected config names: nope",
        "--alter",
        "--client",
        "c",
        "--add-config",
        "nope=1"
    )]
    [InlineData("Cannot parse quota configuration value for producer_byte_rate: many", "--alter", "--client", "c", "--add-config", "producer_byte_rate=many")]
    [InlineData("Invalid config(s): consumer_byte_rate", "--alter", "--client", "nobody", "--delete-config", "consumer_byte_rate")]
    [InlineData("Only 'users' and 'clients' entity types may be specified together", "--describe", "--entity-type", "users", "--entity-type", "topics")]
    [InlineData(
        "--entity-{type,name,default} should not be used in conjunction with specific entity flags",
        "--describe",
        "--entity-type",
        "clients",
        "--user",
        "t"
    )]
    [InlineData("An entity name must be specified with --describe of broker-loggers", "--describe", "--entity-type", "broker-loggers")]
    [InlineData(
        "An entity-name or default entity must be specified with --alter of users, clients, brokers or ips",
        "--alter",
        "--entity-type",
        "users",
        "--add-config",
        "producer_byte_rate=1"
    )]
    [InlineData("Invalid broker logger(s): kafka.None", "--alter", "--broker-logger", "1", "--delete-config", "kafka.None")]
    [InlineData("There is nothing to change", "--alter", "--topic", "t", "--add-config", "")]
    [InlineData(
        "--entity-name is empty; use --entity-default to alter the default entity",
        "--alter",
        "--entity-type",
        "users",
        "--entity-name",
        "",
        "--add-config",
        "producer_byte_rate=1"
    )]
    [InlineData("--broker is empty; use --entity-default to alter the default entity", "--alter", "--broker", "", "--add-config", "log.retention.ms=1")]
    [InlineData("an unmatched bracket", "--alter", "--topic", "t", "--add-config", "cleanup.policy=[compact,delete")]
    [InlineData("an unmatched bracket", "--alter", "--user", "eve", "--add-config", "SCRAM-SHA-256=[password=a]b]")]
    [InlineData("Found non argument parameters: segment.ms=2000", "--alter", "--topic", "t", "--add-config", "retention.ms=1000,", "segment.ms=2000")]
    public async Task Invalid_arguments_fail_with_the_expected_error_message(string message, params string[] arguments)
    {
        var run = await broker.RunAsync("kafka-configs", arguments);
        Assert.Equal(1, run.Status);
        Assert.Contains(message, run.Error);
    }

    [Theory]
    [InlineData("a=1,b=[x,y], c = 2 ,", "a:1", "b:x,y", "c:2")]
    [InlineData("SCRAM-SHA-256=[iterations=8192,password=a[b]c]", "SCRAM-SHA-256:iterations=8192,password=a[b]c")]
    [InlineData("listeners=PLAINTEXT://[::1]:9092", "listeners:PLAINTEXT://[::1]:9092")]
    public void BracketedList_strips_outer_brackets_and_keeps_inner_ones(string text, params string[] pairs) =>
        Assert.Equal(pairs, BracketedList.Parse(text).Select(pair => $"{pair.Key}:{pair.Value}"));

    [Theory]
    [InlineData("retenton.ms (did you mean retention.ms?)", "--topic", "slips", "--delete-config", "retenton.ms")]
    [InlineData("log.retntion.ms (did you mean log.retention.ms?)", "--broker", "1", "--add-config", "log.retntion.ms=5")]
    public async Task An_unknown_key_prints_a_warning_with_a_suggestion(string names, params string[] arguments)
    {
        await broker.RunAsync("kafka-topics", "--create", "--topic", "slips", "--if-not-exists");
        var run = await broker.RunAsync("kafka-configs", ["--alter", .. arguments]);
        Assert.Equal(0, run.Status);
        Assert.EndsWith($"have no effect: {names}\n", run.Error, StringComparison.Ordinal);
    }

    private async Task<string> OutAsync(params string[] arguments)
    {
        var run = await broker.RunAsync("kafka-configs", arguments);
        Assert.Equal((0, ""), (run.Status, run.Error));
        return run.Out;
    }
}
