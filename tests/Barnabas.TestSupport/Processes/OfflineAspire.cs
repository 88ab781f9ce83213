namespace Barnabas.Tests.Support.Processes;

/// <summary>Keeps an Aspire app host from contacting anything that its test did not start.</summary>
public static class OfflineAspire
{
    /// <summary>Environment variables that disable telemetry and the version check, and direct the probe for a container engine to a missing socket.</summary>
    public static IReadOnlyDictionary<string, string> Variables { get; } =
        new Dictionary<string, string>
        {
            ["ASPIRE_VERSION_CHECK_DISABLED"] = "true",
            ["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = "true",
            ["ASPIRE_CLI_TELEMETRY_OPTOUT"] = "true",
            ["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1",
            ["DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE"] = "true",
            ["DOCKER_HOST"] = $"unix://{AppContext.BaseDirectory}none",
            ["CONTAINER_HOST"] = $"unix://{AppContext.BaseDirectory}none",
        };
}
