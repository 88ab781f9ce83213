namespace Confluent.Kafka.Admin;

/// <summary>Options for creating access control entries.</summary>
public class CreateAclsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>The result of creating one ACL.</summary>
public class CreateAclReport
{
    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(CreateAclReport a, CreateAclReport b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(CreateAclReport a, CreateAclReport b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is CreateAclReport other && other.Error == Error;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Error);
}

/// <summary>Some ACLs were not created.</summary>
public class CreateAclsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public CreateAclsException(List<CreateAclReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => "An entry"))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<CreateAclReport> Results { get; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(CreateAclsException a, CreateAclsException b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(CreateAclsException a, CreateAclsException b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is CreateAclsException other && AclEquality.Lists(other.Results, Results);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Results?.Count);
}

/// <summary>Options for deleting access control entries.</summary>
public class DeleteAclsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>The ACLs deleted by one filter.</summary>
public class DeleteAclsResult
{
    /// <summary>The entries.</summary>
    public List<AclBinding> AclBindings { get; set; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(DeleteAclsResult a, DeleteAclsResult b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(DeleteAclsResult a, DeleteAclsResult b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is DeleteAclsResult other && AclEquality.Sets(other.AclBindings, AclBindings);

    /// <inheritdoc/>
    public override int GetHashCode() => AclEquality.Hash(AclBindings);
}

/// <summary>The result of deleting the ACLs that match one filter.</summary>
public class DeleteAclsReport
{
    /// <summary>The entries.</summary>
    public List<AclBinding> AclBindings { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(DeleteAclsReport a, DeleteAclsReport b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(DeleteAclsReport a, DeleteAclsReport b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is DeleteAclsReport other && other.Error == Error && AclEquality.Sets(other.AclBindings, AclBindings);

    /// <inheritdoc/>
    public override int GetHashCode() => AclEquality.Hash(AclBindings);
}

/// <summary>Some ACLs were not deleted.</summary>
public class DeleteAclsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DeleteAclsException(List<DeleteAclsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => "A filter"))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<DeleteAclsReport> Results { get; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(DeleteAclsException a, DeleteAclsException b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(DeleteAclsException a, DeleteAclsException b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is DeleteAclsException other && AclEquality.Lists(other.Results, Results);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Results?.Count);
}

/// <summary>Options for listing access control entries.</summary>
public class DescribeAclsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>The ACLs that match a filter.</summary>
public class DescribeAclsResult
{
    /// <summary>The entries.</summary>
    public List<AclBinding> AclBindings { get; set; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(DescribeAclsResult a, DescribeAclsResult b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(DescribeAclsResult a, DescribeAclsResult b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is DescribeAclsResult other && AclEquality.Sets(other.AclBindings, AclBindings);

    /// <inheritdoc/>
    public override int GetHashCode() => AclEquality.Hash(AclBindings);
}

/// <summary>The ACLs that match a filter, or the error.</summary>
public class DescribeAclsReport
{
    /// <summary>The entries.</summary>
    public List<AclBinding> AclBindings { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(DescribeAclsReport a, DescribeAclsReport b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(DescribeAclsReport a, DescribeAclsReport b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is DescribeAclsReport other && other.Error == Error && AclEquality.Sets(other.AclBindings, AclBindings);

    /// <inheritdoc/>
    public override int GetHashCode() => AclEquality.Hash(AclBindings);
}

/// <summary>The ACLs could not be listed.</summary>
public class DescribeAclsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DescribeAclsException(DescribeAclsReport result)
        : base(new Error(ErrorCode.Local_Partial, result.Error.Reason)) => Result = result;

    /// <summary>The detailed results of the request.</summary>
    public DescribeAclsReport Result { get; }

    /// <summary>Compares by value.</summary>
    public static bool operator ==(DescribeAclsException a, DescribeAclsException b) => Equals(a, b);

    /// <summary>Compares by value.</summary>
    public static bool operator !=(DescribeAclsException a, DescribeAclsException b) => !Equals(a, b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is DescribeAclsException other && other.Result == Result;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Result);
}

/// <summary>Compares the lists in ACL results. The order of bindings is not significant.</summary>
internal static class AclEquality
{
    public static bool Lists<T>(List<T> a, List<T> b) => a is null || b is null ? a == b : a.SequenceEqual(b);

    public static bool Sets(List<AclBinding> a, List<AclBinding> b) => a is null || b is null ? a == b : a.ToHashSet().SetEquals(b);

    public static int Hash(List<AclBinding> bindings) => bindings?.Distinct().Aggregate(0, (hash, binding) => hash ^ binding.GetHashCode()) ?? 0;
}
