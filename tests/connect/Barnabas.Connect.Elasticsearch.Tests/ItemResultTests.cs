using System.Text.Json;
using Barnabas.Connect.Elasticsearch.Bulk;

namespace Barnabas.Connect.Elasticsearch.Tests;

public sealed class ItemResultTests
{
    [Theory]
    [InlineData("Written", 201, null, "")]
    [InlineData("Written", 404, null, "")]
    [InlineData("Conflict", 409, "version_conflict_engine_exception", "[1]: version conflict, current version [5] is higher than the one provided [2]")]
    [InlineData("Malformed", 400, "mapper_parsing_exception", "failed to parse field [n] of type [long]. Preview of field's value: 'Limit of total fields'")]
    [InlineData("Malformed", 400, "document_parsing_exception", "[1:6] failed to parse field [n] of type [long] in document with id '1'")]
    [InlineData("Malformed", 400, "illegal_argument_exception", "mapper [n] cannot be changed from type [long] to [text]")]
    [InlineData("Malformed", 400, "strict_dynamic_mapping_exception", "mapping set to strict, dynamic introduction of [b] within [_doc] is not allowed")]
    [InlineData(
        "Malformed",
        400,
        "document_parsing_exception",
        "[1:9] failed to parse: The [dense_vector] field [template] has a different number of dimensions"
    )]
    [InlineData("Malformed", 400, "illegal_argument_exception", "the document timestamp [2020] is outside of ranges of currently writable indices [[a,b]]")]
    [InlineData("Failed", 400, "document_parsing_exception", "[1:9] failed to parse: _id must be unset or set to [a] but was [b]")]
    [InlineData("Failed", 400, "illegal_argument_exception", "pipeline with id [missing] does not exist")]
    [InlineData("Failed", 400, "illegal_argument_exception", "no write index is defined for alias [a]")]
    [InlineData("Failed", 400, "illegal_argument_exception", "Limit of total fields [1000] has been exceeded")]
    [InlineData("Failed", 400, "document_parsing_exception", "[1:9] failed to parse: Limit of total fields [1000] has been exceeded while adding new fields")]
    [InlineData("Failed", 400, "mapper_parsing_exception", "Failed to parse mapping [_doc]: field name cannot be an empty string")]
    [InlineData("Failed", 400, "mapper_parsing_exception", "analyzer [custom] has not been configured in mappings")]
    [InlineData("Failed", 400, "index_closed_exception", "closed")]
    [InlineData("Failed", 400, "validation_exception", "this action would add [2] total shards")]
    [InlineData("Failed", 400, null, "")]
    [InlineData("Failed", 403, "cluster_block_exception", "FORBIDDEN/8/index write (api)")]
    [InlineData("Failed", 403, "security_exception", "no permissions for [indices:data/write/bulk[s]]")]
    [InlineData("Failed", 404, "index_not_found_exception", "no such index [a]")]
    [InlineData("Failed", 429, "cluster_block_exception", "TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark")]
    [InlineData("Failed", 503, "unavailable_shards_exception", "failed to parse field [n]")]
    public void Only_an_error_that_names_the_contents_blames_the_record(string verdict, int status, string? type, string reason) =>
        Assert.Equal(verdict, new ItemResult(status, type, reason).Verdict.ToString());

    [Theory]
    [InlineData("Limit of total fields [1000] has been exceeded", 1001, 1, true)]
    [InlineData("Limit of total fields [1000] has been exceeded", 1000, 1, false)]
    [InlineData("Limit of total fields [5] has been exceeded", 9, 1, false)]
    [InlineData("Limit of mapping depth [20] has been exceeded", 1, 25, true)]
    [InlineData("Limit of mapping depth [20] has been exceeded", 1, 2, false)]
    public void A_limit_blames_only_a_document_that_exceeds_it_alone(string reason, int fields, int depth, bool isAtFault)
    {
        var inner = $"{{{string.Join(',', Enumerable.Range(0, fields).Select(n => $"\"f{n}\":1"))}}}";
        var source = string.Concat(Enumerable.Repeat("{\"a\":", depth - 1)) + inner + new string('}', depth - 1);
        Assert.Equal(isAtFault, DocumentLimits.AreExceeded(new(400, "illegal_argument_exception", reason), System.Text.Encoding.UTF8.GetBytes(source)));
    }

    [Fact]
    public void A_document_ID_cannot_pose_as_the_current_version()
    {
        using var json = JsonDocument.Parse(
            """{"error":{"type":"t","reason":"[current version [9]]: conflict","caused_by":{"reason":"current version [5]"}}}"""
        );
        Assert.Equal(5, ItemResult.Read(409, json.RootElement).CurrentVersion);
    }
}
