namespace Barnabas.Client.Networking;

/// <summary>The epoch of a fetch session or a share session, on the client and on the broker.</summary>
internal static class SessionEpoch
{
    /// <summary>Wraps to 1, because 0 opens a session and -1 closes it.</summary>
    public static int Next(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;
}
