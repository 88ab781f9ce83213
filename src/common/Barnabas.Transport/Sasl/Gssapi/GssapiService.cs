using System.Runtime.InteropServices;

namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>Holds a Kerberos service's credentials and creates server-side exchanges. Thread-safe.</summary>
public sealed class GssapiService
{
    private readonly GssCredentials _credentials;

    /// <summary>Loads the service's keys.</summary>
    /// <param name="principal">The service's principal, as <c>kafka/broker.example@REALM</c>.</param>
    /// <param name="keyTab">The keytab file, or null for the default keytab.</param>
    /// <exception cref="SaslException">There is no such key, or no Kerberos on this machine.</exception>
    public GssapiService(string principal, string? keyTab) => _credentials = GssCredentials.ForService(principal, keyTab);

    /// <summary>The default realm in krb5.conf; empty if unset.</summary>
    /// <exception cref="SaslException">There is no Kerberos on this machine.</exception>
    public static string DefaultRealm
    {
        get
        {
            GssLibrary.Require();
            if (GssNative.InitContext(out var context) != 0)
                throw new SaslException("krb5.conf cannot be read");
            try
            {
                if (GssNative.GetDefaultRealm(context, out var realm) != 0)
                    return "";
                var text = Marshal.PtrToStringUTF8(realm) ?? "";
                GssNative.FreeDefaultRealm(context, realm);
                return text;
            }
            finally
            {
                GssNative.FreeContext(context);
            }
        }
    }

    /// <summary>Creates the server side of an exchange.</summary>
    public ISaslServer NewExchange() => new GssapiServer(_credentials);
}
