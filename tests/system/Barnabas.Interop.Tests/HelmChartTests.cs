namespace Barnabas.Interop.Tests;

/// <summary>Renders the Helm chart. The vm stage of the release tests installs it.</summary>
public sealed class HelmChartTests
{
    public HelmChartTests() => Assert.SkipUnless(Command.IsInstalled("helm"), "helm is not installed");

    [Fact]
    public async Task The_manifests_are_generated_from_the_chart() =>
        Assert.Equal(
            await File.ReadAllTextAsync(Path.Combine(Distribution.Checkout, "deploy/kubernetes/kafka.yaml"), TestContext.Current.CancellationToken),
            (await Command.RunAsync(Path.Combine(Distribution.Checkout, "tools/manifests.sh"), [])).Output
        );

    [Theory]
    [InlineData("sasl.secretName=users", "streaming")]
    [InlineData("sasl.secretName=users,metricsNamespaces={monitoring}", "streaming monitoring")]
    public async Task With_SASL_only_the_listed_namespaces_can_read_the_metrics(string values, string namespaces)
    {
        var chart = Path.Combine(Distribution.Checkout, "deploy/helm/barnabas");
        var output = (await Command.RunAsync("helm", ["template", chart, "--namespace", "streaming", "--set", values])).EnsureSuccess().Output;

        var rule = Assert.Single(output.Split("- from:"), text => text.Contains("{ port: 9404 }", StringComparison.Ordinal));
        Assert.Equal(
            namespaces.Split(' ').Select(name => $$"""- namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: "{{name}}" } }"""),
            rule[..rule.IndexOf("ports:", StringComparison.Ordinal)].Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Theory]
    [InlineData("replicas=2", "between 1 and replicas")]
    [InlineData("external.addresses={a:1,b:2}", "one HOST:PORT for each replica")]
    [InlineData("external.addresses={a:1,b:2,$(c):3}", "is not HOST:PORT")]
    [InlineData("external.addresses={a:1,b:2,c:3}", "needs sasl.secretName")]
    [InlineData("external.addresses={a:1,b:1,c:3}", "its own port")]
    [InlineData("settings.num.partitions=3", "is nested")]
    [InlineData("settings.listeners=A", "The chart sets listeners")]
    public async Task Invalid_values_are_rejected(string value, string expected)
    {
        var result = await Command.RunAsync("helm", ["template", Path.Combine(Distribution.Checkout, "deploy/helm/barnabas"), "--set", value]);

        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }
}
