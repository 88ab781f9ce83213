using Barnabas.Protocol;

namespace Barnabas.Metadata.Controller;

/// <summary>An error code and message. A null message means the code's default message.</summary>
internal readonly record struct ApiError(ErrorCode Code, string? Text)
{
    internal static readonly ApiError None = new(ErrorCode.None, null);

    internal ApiError(ErrorCode code)
        : this(code, ErrorCodes.Message(code)) { }

    internal bool IsFailure => Code != ErrorCode.None;

    internal static ApiError From(KafkaException e) => new(e.ErrorCode, e.Message);
}
