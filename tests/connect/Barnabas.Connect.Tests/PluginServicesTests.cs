using System.Reflection;
using Barnabas.Client;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Providers;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Tests.Support;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Tests;

/// <summary>The client environment and the configuration that a plugin receives from its worker.</summary>
public sealed class PluginServicesTests
{
    [Fact]
    public void A_plugins_client_environment_has_neither_the_workers_TLS_identity_nor_its_login()
    {
        var worker = ClientEnvironment.ForProgram() with
        {
            Security = DispatchProxy.Create<IConnectionSecurity, Credentials>(),
            Authenticator = DispatchProxy.Create<IConnectionAuthenticator, Credentials>(),
        };
        using var services = PluginServices.Create(worker, "c", 0);
        Assert.Null(services.Clients.Security);
        Assert.Null(services.Clients.Authenticator);
        Assert.Same(worker.Transport, services.Clients.Transport);
    }

    [Fact]
    public void Variables_of_an_unknown_provider_stay_literal_and_cause_one_warning()
    {
        var variables = ConfigVariables.Of(
            new Dictionary<string, string>
            {
                ["config.providers"] = "known",
                ["config.providers.known.class"] = "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
            }
        );
        using var log = new RecordingLoggers();
        var raw = new Dictionary<string, string> { ["path"] = "${known:PATH}", ["table"] = "${topic}" };
        new ConnectorSecrets(raw, variables, null).WarnOfUnknownProviders(log, "c");
        Assert.Empty(log.Text);

        raw["login"] = "${env:USER_NAME}/${env:SECRET_NAME}";
        var secrets = new ConnectorSecrets(raw, variables, null);
        secrets.WarnOfUnknownProviders(log, "c");
        Assert.Equal(raw["login"], secrets.Resolved["login"]);
        Assert.Contains("config.providers: env. ", log.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET_NAME", log.Text, StringComparison.Ordinal);
    }

    public class Credentials : DispatchProxy
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => throw new NotSupportedException();
    }
}
