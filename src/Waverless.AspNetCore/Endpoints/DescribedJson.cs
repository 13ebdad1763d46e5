using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>The types that <see cref="EndpointDescription"/> adds to a native host's OpenAPI.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ProblemDetails))]
[JsonSerializable(typeof(HttpValidationProblemDetails))]
internal sealed partial class DescribedJson : JsonSerializerContext;
