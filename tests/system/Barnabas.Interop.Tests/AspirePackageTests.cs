namespace Barnabas.Interop.Tests;

/// <summary>Tests the package Barnabas.Aspire.Hosting in an app host outside this checkout.</summary>
public sealed class AspirePackageTests
{
    [Fact(Timeout = 600_000)]
    [LongScenario]
    public async Task An_app_host_that_only_references_the_package_installs_the_tool_from_its_feed_and_runs_it()
    {
        var output = await IsolatedShell.RunAsync(
            string.Concat(OfflineAspire.Variables.Select(variable => $"export {variable.Key}='{variable.Value}'\n"))
                + """
                export NUGET_PACKAGES=$PWD/cache
                mkdir feed app; cp $packages/{Barnabas.Aspire.Hosting,Barnabas.Client,barnabas}.[0-9]*.nupkg feed/; cd app
                cat > app.csproj <<'P'
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
                  <PropertyGroup><RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources><NuGetAudit>false</NuGetAudit></PropertyGroup>
                  <PropertyGroup><Path>$(Path):$(NetCoreRoot)</Path></PropertyGroup>
                  <ItemGroup><PackageReference Include="Aspire.Hosting.AppHost" Version="17.0.0" /></ItemGroup>
                  <ItemGroup><PackageReference Include="Barnabas.Aspire.Hosting" Version="*" /></ItemGroup>
                </Project>
                P
                cat > Program.cs <<'P'
                var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
                var kafka = builder.AddBarnabas("kafka").WithTopic("orders");
                var list = "obj/.aspire/barnabas/tools/*/barnabas topics list --bootstrap-server $ConnectionStrings__kafka > topics";
                builder.AddExecutable("client", "sh", ".", "-c", list).WithReference(kafka).WaitFor(kafka, WaitBehavior.StopOnResourceUnavailable);
                await using var app = builder.Build();
                await app.StartAsync();
                await app.ResourceNotifications.WaitForResourceAsync("client", KnownResourceStates.TerminalStates);
                await app.StopAsync();
                P
                dotnet run >&2
                cat topics
                """,
            withDotnet: true,
            withNetwork: true
        );
        Assert.Equal("_schemas\norders\n", output);
    }
}
