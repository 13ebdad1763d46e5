using System.Text.Json.Serialization;

namespace Waverless.Serialization;

/// <summary>JSON metadata of strings, for workflows whose class has no JSON context.</summary>
[JsonSerializable(typeof(string))]
internal sealed partial class TextJson : JsonSerializerContext;
