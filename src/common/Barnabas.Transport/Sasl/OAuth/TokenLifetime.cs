using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;

namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>Determines how long an access token can be used.</summary>
internal static class TokenLifetime
{
    private const double DefaultSeconds = 300;

    /// <summary>The shorter of the response's <c>expires_in</c> and the time until the JWT's <c>exp</c>; five minutes if there is neither.</summary>
    public static TimeSpan Of(JsonElement response, string token, DateTimeOffset now)
    {
        double?[] limits = [NumberOf(response, "expires_in"), ExpiryOf(token) - now.ToUnixTimeMilliseconds() / 1000.0];
        return TimeSpan.FromSeconds(Math.Clamp(limits.Min() ?? DefaultSeconds, 1, 1e7));
    }

    private static double? ExpiryOf(string token)
    {
        if (token.Split('.') is not [_, var payload, _])
            return null;
        try
        {
            using var claims = JsonDocument.Parse(Base64Url.DecodeFromChars(payload));
            return NumberOf(claims.RootElement, "exp");
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            // An opaque token, which only the server interprets.
            return null;
        }
    }

    // Some providers send numbers as strings.
    private static double? NumberOf(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(name, out var value)
        && double.TryParse(value.GetRawText().Trim('"'), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
            ? number
            : null;
}
