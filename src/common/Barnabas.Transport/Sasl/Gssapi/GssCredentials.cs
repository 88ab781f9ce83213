using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;

namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>Kerberos credentials: keys or tickets. Thread-safe.</summary>
internal sealed unsafe class GssCredentials : SafeHandle
{
    private GssCredentials(nint credentials)
        : base(0, ownsHandle: true) => SetHandle(credentials);

    public override bool IsInvalid => handle == 0;

    /// <summary>Acquires a service's credentials. The keytab is re-read for each client, so keys can be rotated.</summary>
    /// <param name="principal">The service's principal.</param>
    /// <param name="keyTab">The keytab file, or null for the default keytab.</param>
    /// <exception cref="SaslException">There is no such key.</exception>
    public static GssCredentials ForService(string principal, string? keyTab)
    {
        GssLibrary.Require();
        using var name = GssName.Principal(principal);
        return Acquire(
            name,
            GssNative.Accept,
            keyTab is null ? [] : [("keytab", "FILE:" + keyTab)],
            $"No key for {principal} in {keyTab ?? "the default keytab"}"
        );
    }

    /// <summary>Acquires client credentials from a keytab. Tickets are obtained and renewed as needed. May block on the KDC.</summary>
    /// <param name="principal">The client principal.</param>
    /// <param name="keyTab">The keytab file, or null for the default keytab.</param>
    /// <param name="cache">The name of an in-memory ticket cache.</param>
    /// <exception cref="SaslException">There is no such key, or no ticket for it.</exception>
    public static GssCredentials FromKeys(string principal, string? keyTab, string cache)
    {
        GssLibrary.Require();
        using var name = GssName.Principal(principal);
        (string, string)[] store = keyTab is null ? [("ccache", "MEMORY:" + cache)] : [("client_keytab", "FILE:" + keyTab), ("ccache", "MEMORY:" + cache)];
        return Acquire(name, GssNative.Initiate, store, $"Failed to obtain a ticket for {principal} using {keyTab ?? "the default keytab"}");
    }

    /// <summary>Acquires credentials from a ticket cache that kinit populated.</summary>
    /// <param name="principal">The client principal, or null for the cache's default principal.</param>
    /// <param name="cache">The cache, or null for the user's own.</param>
    /// <exception cref="SaslException">There is no ticket.</exception>
    public static GssCredentials FromTicketCache(string? principal, string? cache)
    {
        GssLibrary.Require();
        using var name = principal is null ? null : GssName.Principal(principal);
        return Acquire(
            name,
            GssNative.Initiate,
            cache is null ? [] : [("ccache", cache)],
            $"No ticket in {cache ?? "the user's ticket cache"}; run kinit to obtain one"
        );
    }

    protected override bool ReleaseHandle() => GssNative.ReleaseCredentials(out _, ref handle) == 0;

    private static GssCredentials Acquire(GssName? name, int usage, (string Key, string Value)[] store, string failure)
    {
        var elements = stackalloc GssNative.KeyValue[store.Length];
        try
        {
            for (var i = 0; i < store.Length; i++)
                elements[i] = new GssNative.KeyValue
                {
                    Key = Utf8StringMarshaller.ConvertToUnmanaged(store[i].Key),
                    Value = Utf8StringMarshaller.ConvertToUnmanaged(store[i].Value),
                };
            var set = new GssNative.KeyValueSet { Count = (uint)store.Length, Elements = elements };
            var mechanisms = new GssNative.OidSet { Count = 1, Elements = GssLibrary.Kerberos };
            var major = GssNative.AcquireCredentials(
                out var minor,
                name?.Value ?? 0,
                GssNative.Indefinite,
                &mechanisms,
                usage,
                store.Length == 0 ? null : &set,
                out var credentials,
                0,
                0
            );
            GssLibrary.Check(major, minor, failure);
            return new GssCredentials(credentials);
        }
        finally
        {
            for (var i = 0; i < store.Length; i++)
            {
                Utf8StringMarshaller.Free(elements[i].Key);
                Utf8StringMarshaller.Free(elements[i].Value);
            }
        }
    }
}
