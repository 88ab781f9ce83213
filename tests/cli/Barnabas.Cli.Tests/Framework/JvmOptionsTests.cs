using Barnabas.Cli.Tests.Support;
using Barnabas.Server;
using Barnabas.Server.Jvm;

namespace Barnabas.Cli.Tests.Framework;

public sealed class JvmOptionsTests
{
    [Fact]
    public void A_system_property_set_in_several_environment_variables_follows_JVM_precedence()
    {
        var options = Jvm.Of(
            "kafka-server-start",
            ("_JAVA_OPTIONS", "-Dd=last"),
            ("EXTRA_ARGS", "-Dc=extra -Dd=extra"),
            ("KAFKA_OPTS", "-Db=first\n\t-Db=opts -Dc=opts"),
            ("KAFKA_HEAP_OPTS", "-Xmx1G -Db=heap"),
            ("JAVA_TOOL_OPTIONS", "-Da=\"two words\" -Db=tool")
        );
        Assert.Equal(("two words", "opts", "extra", "last"), (options["a"], options["b"], options["c"], options["d"]));
    }

    [Theory]
    [InlineData("kafka-avro-console-consumer", "1")]
    [InlineData("json-schema-console-producer", "1")]
    [InlineData("kafka-console-consumer", null)]
    public void The_schema_tools_read_SCHEMA_REGISTRY_OPTS(string command, string? expected) =>
        Assert.Equal(expected, Jvm.Of(command, ("SCHEMA_REGISTRY_OPTS", "-Da=1"))["a"]);

    [Fact]
    public void Tools_ignore_EXTRA_ARGS() => Assert.Empty(Jvm.Of("kafka-topics", ("EXTRA_ARGS", "-Da=1")).Properties);

    [Theory]
    [InlineData("-Df=/etc/jaas.conf", "/etc/jaas.conf")]
    [InlineData("-Df==/etc/jaas.conf", "/etc/jaas.conf")]
    [InlineData("-Df=\"/etc/jaas.conf\"", "/etc/jaas.conf")]
    [InlineData("\"-Df=/etc/jaas.conf -Xmx1G\"", "/etc/jaas.conf")]
    [InlineData("-Df=file:/etc/jaas.conf", "/etc/jaas.conf")]
    [InlineData("-Df==file:///etc/my%20jaas.conf", "/etc/my jaas.conf")]
    public void PathOf_accepts_paths_and_file_URLs(string text, string path) => Assert.Equal(path, Jvm.With(text).PathOf("f"));

    [Fact]
    public void Argument_files_are_read_and_a_missing_file_fails_startup()
    {
        using var file = new TemporaryFile("# -Da=comment\n-Db='x y'\n");
        var options = Jvm.With($"@{file.Path}");
        Assert.Equal((null, "x y"), (options["a"], options["b"]));
        Assert.Throws<HostException>(() => JvmSecurityProperties.Check(Jvm.With($"@{file.Path}.missing")));
    }

    [Theory]
    [InlineData("jdk.tls.disabledAlgorithms")]
    [InlineData("jdk.tls.client.protocols")]
    [InlineData("jdk.certpath.disabledAlgorithms")]
    [InlineData("java.security.properties")]
    [InlineData("java.security.manager")]
    [InlineData("java.security.krb5.kdc")]
    [InlineData("javax.net.ssl.keyStorePassword")]
    [InlineData("ocsp.enable")]
    public void An_unsupported_security_property_fails_startup(string name)
    {
        var options = Jvm.With($"-D{name}=marker");
        var message = Assert.Throws<HostException>(() => JvmSecurityProperties.Check(options)).Message;
        Assert.Contains(name, message, StringComparison.Ordinal);
        Assert.DoesNotContain("marker", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Harmless_JVM_options_are_accepted_and_only_supported_properties_are_exported()
    {
        var options = Jvm.With(
            "-Xmx1G -Djavax.net.debug=ssl -Djava.security.egd=file:/dev/urandom -Djdk.tls.ephemeralDHKeySize=2048 "
                + "-Dcom.sun.management.jmxremote.ssl=false -Dzookeeper.sasl.client=false -Dcom.sun.net.ssl.checkRevocation=true"
        );
        JvmSecurityProperties.Check(options);
        Assert.Equal([("com.sun.net.ssl.checkRevocation", "true")], JvmSecurityProperties.ToExport(options).Select(one => (one.Name, one.Value)));
    }
}
