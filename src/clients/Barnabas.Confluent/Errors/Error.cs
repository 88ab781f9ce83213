namespace Confluent.Kafka;

/// <summary>An error code and reason. Errors with the same code are equal.</summary>
public class Error
{
    private readonly string _reason;

    /// <summary>Creates a copy.</summary>
    public Error(Error error)
        : this(error.Code, error._reason, error.IsFatal) { }

    /// <summary>Creates an error with the default reason for its code.</summary>
    public Error(ErrorCode code)
        : this(code, null) { }

    /// <summary>Creates an error with a custom reason, or the default reason if null.</summary>
    public Error(ErrorCode code, string reason)
        : this(code, reason, false) { }

    /// <summary>Creates an error that may be fatal.</summary>
    public Error(ErrorCode code, string reason, bool isFatal)
    {
        Code = code;
        _reason = reason;
        IsFatal = isFatal;
    }

    /// <summary>The code.</summary>
    public ErrorCode Code { get; }

    /// <summary>A human-readable description.</summary>
    public string Reason => ToString();

    /// <summary>Whether the error makes the client unusable.</summary>
    public bool IsFatal { get; }

    /// <summary>Whether the code indicates a failure.</summary>
    public bool IsError => Code != ErrorCode.NoError;

    /// <summary>Whether the error originated in the client.</summary>
    public bool IsLocalError => Code < ErrorCode.Unknown;

    /// <summary>Whether the error originated in a broker.</summary>
    public bool IsBrokerError => Code > ErrorCode.NoError;

    /// <summary>The code of an error.</summary>
    public static implicit operator ErrorCode(Error e) => e.Code;

    /// <summary>Creates an error with the default reason for its code.</summary>
    public static implicit operator Error(ErrorCode c) => new(c);

    /// <summary>Whether the codes are the same.</summary>
    public static bool operator ==(Error a, Error b) => a is null ? b is null : a.Equals(b);

    /// <summary>Whether the codes differ.</summary>
    public static bool operator !=(Error a, Error b) => !(a == b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is Error other && other.Code == Code;

    /// <inheritdoc/>
    public override int GetHashCode() => Code.GetHashCode();

    /// <summary>The reason.</summary>
    public override string ToString() => string.IsNullOrEmpty(_reason) ? Code.GetReason() : _reason;
}
