using Barnabas.Client.Networking;

namespace Barnabas.Connect.Plugins;

/// <summary>Properties shared by the connectors that ship with Barnabas.</summary>
internal static class BuiltInPlugins
{
    /// <summary>The release number of Barnabas.</summary>
    public static string Version => ClientVersion.Text;
}
