using Barnabas.Schemas;

namespace Barnabas.Connect.Schemas;

/// <summary>What a derived schema depends on, besides the Connect schema and the converter's settings.</summary>
/// <param name="Details">The details of source columns to include.</param>
internal sealed record Derivation(ColumnDetails Details)
{
    /// <summary>Whether Protobuf's nullable fields get the label <c>optional</c>.</summary>
    public bool MarksOptional { get; init; }

    /// <summary>The subject's versions, newest first, whose field numbers a Protobuf schema keeps.</summary>
    public IReadOnlyList<ParsedSchema> Versions { get; init; } = [];

    /// <summary>Returns the other derivations with which the same record may have been registered, best first.</summary>
    /// <param name="includesPlain">Whether to include those of Confluent's defaults, with fields that are numbered in order and cannot be null.</param>
    public IEnumerable<Derivation> Alternatives(bool includesPlain)
    {
        Derivation[] variants = includesPlain ? [this, this with { MarksOptional = false }, this with { Versions = [] }, new(Details)] : [this];
        return variants.SelectMany(variant => ColumnDetails.Reduced.Prepend(Details).Select(details => variant with { Details = details })).Skip(1);
    }
}
