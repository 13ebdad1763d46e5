using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Entities;

namespace Scorecard.Rows;

[Entity("order_{Id}")]
internal sealed partial record IndexedOrder(
    int Id,
    [property: Index] string Group,
    string Text,
    decimal Price
);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IndexedOrder))]
internal sealed partial class OrderJson : JsonSerializerContext;
