namespace Barnabas.Client.Networking;

/// <summary>The client software version sent in ApiVersions requests (KIP-511).</summary>
internal static class ClientVersion
{
    public static string Text { get; } = typeof(ClientVersion).Assembly.GetName().Version?.ToString(3) ?? "0.0.0";
}
