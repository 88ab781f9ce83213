using System.Runtime.InteropServices;

namespace Barnabas.Server.Jvm;

/// <summary>Passes the file set by <c>-Djava.security.krb5.conf=FILE</c> in KAFKA_OPTS to the system Kerberos library.</summary>
internal static partial class KerberosConfigFile
{
    private const string Variable = "KRB5_CONFIG";

    /// <summary>Sets KRB5_CONFIG natively, because the library cannot see .NET's copy of the environment. Call before other threads start.</summary>
    public static void Apply(string? path)
    {
        if (path is not null && !OperatingSystem.IsWindows())
            _ = SetEnvironment(Variable, path, 1);
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetEnvironment(string name, string value, int overwrite);
}
