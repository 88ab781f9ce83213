using System.Text.Json;
using System.Text.Json.Serialization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>The JSON serializer context of search requests and the schema routes.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectRequiredConstructorParameters = false)]
[JsonSerializable(typeof(SearchBounds))]
[JsonSerializable(typeof(IReadOnlyList<string>), TypeInfoPropertyName = "Names")]
[JsonSerializable(typeof(Listed<SubjectRow>), TypeInfoPropertyName = "SubjectList")]
[JsonSerializable(typeof(SubjectDetail))]
[JsonSerializable(typeof(CompatibilityForm))]
[JsonSerializable(typeof(CompatibilityResult))]
internal sealed partial class RecordsJson : JsonSerializerContext;
