namespace Confluent.Kafka.Admin;

/// <summary>A credential, without its secrets.</summary>
public class ScramCredentialInfo
{
    /// <summary>The SCRAM mechanism.</summary>
    public ScramMechanism Mechanism { get; set; }

    /// <summary>The hash iteration count.</summary>
    public int Iterations { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"Mechanism\": \"{Mechanism}\", \"Iterations\": {Iterations}}}";
}

/// <summary>The base class for changes to a user's SCRAM credentials.</summary>
public class UserScramCredentialAlteration
{
    /// <summary>The user.</summary>
    public string User { get; set; }
}

/// <summary>Deletes a credential.</summary>
public class UserScramCredentialDeletion : UserScramCredentialAlteration
{
    /// <summary>The SCRAM mechanism.</summary>
    public ScramMechanism Mechanism { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"User\": {Describe.Quoted(User)}, \"Mechanism\": \"{Mechanism}\"}}";
}

/// <summary>Sets a credential.</summary>
public class UserScramCredentialUpsertion : UserScramCredentialAlteration
{
    /// <summary>Mechanism and iterations.</summary>
    public ScramCredentialInfo ScramCredentialInfo { get; set; }

    /// <summary>The password in UTF-8.</summary>
    public byte[] Password { get; set; }

    /// <summary>Ignored. A random salt is always generated.</summary>
    public byte[] Salt { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"User\": {Describe.Quoted(User)}, \"ScramCredentialInfo\": {ScramCredentialInfo}}}";
}

/// <summary>Options for changing credentials.</summary>
public class AlterUserScramCredentialsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>The result of altering one user's credentials.</summary>
public class AlterUserScramCredentialsReport
{
    /// <summary>The user.</summary>
    public string User { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"User\": {Describe.Quoted(User)}, \"Error\": \"{Error}\"}}";
}

/// <summary>Some credentials were not changed.</summary>
public class AlterUserScramCredentialsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public AlterUserScramCredentialsException(List<AlterUserScramCredentialsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.User))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<AlterUserScramCredentialsReport> Results { get; }
}

/// <summary>A user's credentials, without their secrets.</summary>
public class UserScramCredentialsDescription
{
    /// <summary>The user.</summary>
    public string User { get; set; }

    /// <summary>The credentials.</summary>
    public List<ScramCredentialInfo> ScramCredentialInfos { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"User\": {Describe.Quoted(User)}, \"ScramCredentialInfos\": [{Describe.List(ScramCredentialInfos)}], \"Error\": \"{Error}\"}}";
}

/// <summary>Options for describing credentials.</summary>
public class DescribeUserScramCredentialsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>Credentials of users.</summary>
public class DescribeUserScramCredentialsResult
{
    /// <summary>The users.</summary>
    public List<UserScramCredentialsDescription> UserScramCredentialsDescriptions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"UserScramCredentialsDescriptions\": [{Describe.List(UserScramCredentialsDescriptions)}]}}";
}

/// <summary>The credential descriptions of a partially failed request.</summary>
public class DescribeUserScramCredentialsReport
{
    /// <summary>The users.</summary>
    public List<UserScramCredentialsDescription> UserScramCredentialsDescriptions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"UserScramCredentialsDescriptions\": [{Describe.List(UserScramCredentialsDescriptions)}]}}";
}

/// <summary>Some credentials could not be described.</summary>
public class DescribeUserScramCredentialsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DescribeUserScramCredentialsException(DescribeUserScramCredentialsReport results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results.UserScramCredentialsDescriptions, user => user.Error, user => user.User))) =>
        Results = results;

    /// <summary>The detailed results of the request.</summary>
    public DescribeUserScramCredentialsReport Results { get; }
}
