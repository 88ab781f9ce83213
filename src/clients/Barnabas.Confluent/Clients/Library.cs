namespace Confluent.Kafka;

/// <summary>A stub for Confluent.Kafka's librdkafka loader. This package loads no native library.</summary>
public static class Library
{
    private static int s_handles;

    /// <summary>The emulated librdkafka version, with one byte per component.</summary>
    public static int Version => 0x020f01ff;

    /// <summary>The emulated librdkafka version.</summary>
    public static string VersionString => "2.15.1";

    /// <summary>Empty: any value of <see cref="ClientConfig.Debug"/> enables all debug messages.</summary>
    public static string[] DebugContexts => [];

    /// <summary>Always true.</summary>
    public static bool IsLoaded => true;

    /// <summary>The number of undisposed clients.</summary>
    public static int HandleCount => Volatile.Read(ref s_handles);

    /// <summary>Does nothing.</summary>
    /// <returns>False, as for a library that is loaded already.</returns>
    public static bool Load() => false;

    /// <summary>Does nothing, whatever the path.</summary>
    /// <returns>False, as for a library that is loaded already.</returns>
    public static bool Load(string path) => false;

    internal static void Opened() => Interlocked.Increment(ref s_handles);

    internal static void Closed() => Interlocked.Decrement(ref s_handles);
}
