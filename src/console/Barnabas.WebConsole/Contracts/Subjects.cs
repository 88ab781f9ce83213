namespace Barnabas.WebConsole.Contracts;

/// <summary>A subject with its latest version. The details are null if the registry did not return them in time.</summary>
/// <param name="Name">The subject.</param>
/// <param name="Type">AVRO, PROTOBUF or JSON.</param>
/// <param name="Version">The latest version.</param>
/// <param name="Id">The ID of its schema.</param>
public sealed record SubjectRow(string Name, string? Type, int? Version, int? Id);

/// <summary>One version of a subject.</summary>
/// <param name="Versions">All versions of the subject, in ascending order.</param>
/// <param name="Version">This version.</param>
/// <param name="Id">The ID of its schema.</param>
/// <param name="Schema">The schema, indented.</param>
/// <param name="Compatibility">The subject's compatibility level, or null if the registry does not report it.</param>
/// <param name="Diff">The changes since the version that was requested for comparison, if any.</param>
public sealed record SubjectDetail(IReadOnlyList<int> Versions, int Version, int Id, SchemaForm Schema, string? Compatibility, IReadOnlyList<DiffLine>? Diff);

/// <summary>A line of a unified diff.</summary>
/// <param name="Sign">A plus, a minus or a space.</param>
/// <param name="Text">The line.</param>
public sealed record DiffLine(char Sign, string Text);

/// <summary>A schema, with the member names of the registry's REST API.</summary>
/// <param name="Schema">The text.</param>
/// <param name="SchemaType">AVRO, PROTOBUF or JSON.</param>
/// <param name="References">The schemas that it imports.</param>
public sealed record SchemaForm(string Schema, string SchemaType, IReadOnlyList<ReferenceRow>? References);

/// <summary>A reference to another schema.</summary>
/// <param name="Name">The name by which it is imported.</param>
/// <param name="Subject">Its subject.</param>
/// <param name="Version">Its version.</param>
public sealed record ReferenceRow(string Name, string Subject, int Version);

/// <summary>A request to set the compatibility level of a subject.</summary>
/// <param name="Compatibility">The level, such as BACKWARD.</param>
public sealed record CompatibilityForm(string Compatibility);

/// <summary>The result of a compatibility check.</summary>
/// <param name="IsCompatible">Whether the schema may become the next version.</param>
/// <param name="Messages">The registry's reasons.</param>
public sealed record CompatibilityResult(bool IsCompatible, IReadOnlyList<string> Messages);

/// <summary>The schema with which a key or value is produced.</summary>
/// <param name="Subject">The subject.</param>
/// <param name="Version">The version, or null for the latest.</param>
/// <param name="Message">The Protobuf message, or null for the first.</param>
public sealed record SchemaChoice(string Subject, int? Version, string? Message);
