using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Admin.Apply;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Cli.Tests.Apply;

public sealed class StartupApplyTests
{
    [Theory]
    [InlineData("barnabas.metrics.listener", "localhost:9404", true)]
    [InlineData("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer", false)]
    public void A_node_without_security_settings_stores_ACLs_and_keeps_its_console(string key, string value, bool isOpen)
    {
        using var directory = new TestDirectory(("acls.yaml", "acls: [{principal: User:a, allow: Read, topic: a}]"));
        var context = new VerbContext
        {
            Input = Stream.Null,
            Out = TextWriter.Null,
            OutputStream = Stream.Null,
            Error = TextWriter.Null,
            Home = directory.Path,
            LogDirectory = directory.Path,
            IsTerminal = false,
            Stop = TestContext.Current.CancellationToken,
        };
        var (startup, properties) = (new StartupApply(context, directory.Path), new Dictionary<string, string> { [key] = value });

        startup.AddAuthorizer(properties);

        Assert.Equal(isOpen, properties.ContainsKey("super.users"));
        properties["process.roles"] = "broker";
        properties["node.id"] = "1";
        properties["listeners"] = "PLAINTEXT://localhost:9092";
        properties["controller.listener.names"] = "CONTROLLER";
        properties["controller.quorum.voters"] = "2@localhost:9093";
        Assert.Equal(isOpen, NodeConsoleAccess.Of(BrokerConfig.Create(properties), startup.StoresAclsOnly) is not null);
    }
}
