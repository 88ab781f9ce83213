using System.Text;

namespace Barnabas.Connect.Herding;

/// <summary>The limits that keep one connector from blocking the worker group.</summary>
internal static class ConnectorLimits
{
    /// <summary>The maximum size of a new connector's name in UTF-8. Percent-encoded, it fits in a request line.</summary>
    public const int MaxNameBytes = 2048;

    public const int MaxTasks = 10_000;

    /// <summary>Whether the group protocol can carry a name. Earlier releases accepted longer ones.</summary>
    public static bool IsAssignable(string name) => Encoding.UTF8.GetByteCount(name) <= short.MaxValue;

    /// <exception cref="RestException">The name is too long.</exception>
    public static void CheckNewName(string name)
    {
        if (Encoding.UTF8.GetByteCount(name) > MaxNameBytes)
            throw new RestException(400, $"Connector name may not be longer than {MaxNameBytes} bytes in UTF-8");
    }
}
