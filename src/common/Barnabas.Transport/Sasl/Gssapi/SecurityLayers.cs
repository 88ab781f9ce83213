namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>
/// GSSAPI security layer negotiation (RFC 4752, section 3): the server offers layers, and the client selects one and may send an authorization id. Kafka uses
/// no security layer and relies on TLS instead.
/// </summary>
internal static class SecurityLayers
{
    private const byte None = 1;
    private const int HeaderBytes = 4;

    /// <summary>Offers no security layer, with a buffer size of zero.</summary>
    public static byte[] Offer => [None, 0, 0, 0];

    /// <summary>Builds the client's reply to the server's offer.</summary>
    /// <exception cref="SaslException">The server requires a security layer.</exception>
    public static byte[] Choose(ReadOnlySpan<byte> offer)
    {
        if (offer.Length != HeaderBytes)
            throw new SaslException($"The offer of security layers has {offer.Length} bytes instead of {HeaderBytes}");
        return (offer[0] & None) != 0
            ? [None, 0, 0, 0]
            : throw new SaslException("The node requires a GSSAPI security layer, which is not supported; use TLS instead");
    }

    /// <summary>Validates the client's selection, which precedes its authorization id.</summary>
    /// <exception cref="SaslException">The client selected a layer that was not offered.</exception>
    public static void CheckChoice(ReadOnlySpan<byte> choice)
    {
        if (choice.Length < HeaderBytes)
            throw new SaslException($"The security layer selection has an invalid length of {choice.Length} bytes");
        if (choice[0] != None)
            throw new SaslException($"The client chose the security layer {choice[0]}, which was not offered");
    }
}
