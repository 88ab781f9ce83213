using Barnabas.Cli.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Server;
using Barnabas.Server.ZooKeeper;

namespace Barnabas.Cli.Tests.Server;

public sealed class ZooKeeperSecurityTests
{
    [Theory]
    [InlineData("sessionRequireClientSASLAuth", "true")]
    [InlineData("requireClientAuthScheme", "sasl")]
    [InlineData("authProvider.1", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider")]
    [InlineData("quorum.auth.enableSasl", "true")]
    [InlineData("sslQuorum", "true")]
    [InlineData("secureClientPort", "2182")]
    [InlineData("ssl.keyStore.password", "marker")]
    [InlineData("enforce.auth.enabled", "true")]
    [InlineData("allowSaslFailedClients", "false")]
    public void A_ZooKeeper_security_setting_in_the_file_or_in_a_system_property_fails_startup(string key, string value)
    {
        foreach (var (text, options) in ((string, string)[])[($"{key}={value}", ""), ("", $"-Dzookeeper.{key}={value}")])
        {
            var message = ErrorOf(text, options);
            Assert.Contains(key, message, StringComparison.Ordinal);
            Assert.DoesNotContain("marker", message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_Server_section_in_the_JAAS_file_fails_startup()
    {
        using var file = new TemporaryFile("Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka=secret; };");
        Assert.Contains("JAAS section Server", ErrorOf("", $"-Djava.security.auth.login.config={file.Path}"), StringComparison.Ordinal);
    }

    [Fact]
    public void Disabled_ZooKeeper_security_settings_are_accepted() =>
        Assert.Null(ErrorOf("sslQuorum=false\nquorum.auth.enableSasl=false\ntickTime=2000", "-Dzookeeper.sasl.client=false"));

    private static string? ErrorOf(string text, string options) =>
        Record.Exception(() =>
            ZooKeeperSecurity.Check("zookeeper.properties", PropertiesFile.Parse(text), Jvm.Of("zookeeper-server-start", ("SERVER_JVMFLAGS", options)))
        )
            is { } error
            ? Assert.IsType<HostException>(error).Message
            : null;
}
