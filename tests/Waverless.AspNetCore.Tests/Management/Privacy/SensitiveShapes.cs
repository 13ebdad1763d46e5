using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Functions;

namespace Waverless.AspNetCore.Management.Privacy;

/// <summary>
/// Generates types that contain a sensitive member in different ways and at different depths.
/// </summary>
internal static class SensitiveShapes
{
    /// <summary>The ways to mark a member.</summary>
    public static IReadOnlyList<Func<IVisitor, Shape>> Marks { get; } =
    [
        visitor => visitor.Visit(secret => new Positional("ann", secret)),
        visitor => visitor.Visit(secret => new Renamed { Value = secret }),
        visitor => visitor.Visit(secret => new WithField { Pin = secret }),
        visitor => visitor.Visit(secret => new WithBackingField { Code = secret }),
        visitor => visitor.Visit(secret => new Derived("ann", secret)),
        visitor => visitor.Visit(secret => new Implementation(secret)),
        visitor => visitor.Visit(secret => new Overriding { Word = secret }),
        visitor => visitor.Visit<Payment>(secret => new Card(secret)),
        visitor => visitor.Visit<Coin?>(secret => new Coin(secret)),
        visitor => visitor.Visit(secret => new Converted(secret)),
        visitor =>
            visitor.Visit(secret => new Extended
            {
                Rest = new() { ["any"] = JsonSerializer.SerializeToElement(secret) },
            }),
    ];

    /// <summary>Receives a type, with a function that creates a value around a secret.</summary>
    internal interface IVisitor
    {
        Shape Visit<T>(Func<string, T> create);
    }

    internal interface IHasTicket
    {
        [Sensitive]
        string Ticket { get; }
    }

    /// <summary>Wraps a type in random containers, and passes the result to the next visitor.</summary>
    internal sealed class Nesting(Random random, int depth, IVisitor next) : IVisitor
    {
        public Shape Visit<T>(Func<string, T> create)
        {
            var outer = new Nesting(random, depth - 1, next);
            return (depth == 0 ? -1 : random.Next(6)) switch
            {
                0 => outer.Visit(secret => new List<T> { create(secret) }),
                1 => outer.Visit(secret => new[] { create(secret) }),
                2 => outer.Visit(secret => new Dictionary<string, T> { ["k"] = create(secret) }),
                3 => outer.Visit(secret => new Box<T>(create(secret), null)),
                4 => outer.Visit(secret => new FieldBox<T> { Item = create(secret) }),
                5 => outer.Visit(secret => new Bag<T> { create(secret) }),
                _ => next.Visit(create),
            };
        }
    }

    internal sealed record Positional(string User, [Sensitive] string Password);

    internal sealed class Renamed
    {
        [Sensitive, JsonPropertyName("v 1")]
        public string? Value { get; set; }
    }

    internal sealed class WithField
    {
        [Sensitive, JsonInclude]
        public string? Pin;
    }

    internal sealed class WithBackingField
    {
        [field: Sensitive]
        public string? Code { get; set; }
    }

    internal abstract record Login([Sensitive] string Phrase);

    internal sealed record Derived(string User, string Phrase) : Login(Phrase);

    internal sealed record Implementation([property: JsonPropertyName("t")] string Ticket)
        : IHasTicket;

    internal abstract class Overridden
    {
        [Sensitive]
        public virtual string? Word { get; set; }
    }

    internal sealed class Overriding : Overridden
    {
        [JsonPropertyName("w")]
        public override string? Word { get; set; }
    }

    [JsonDerivedType(typeof(Card), "card")]
    internal abstract record Payment;

    internal sealed record Card([Sensitive] string Digits) : Payment;

    internal record struct Coin([Sensitive] string Serial);

    [JsonConverter(typeof(AsArray))]
    internal sealed record Converted([Sensitive] string Seed);

    [SuppressMessage("Performance", "CA1812", Justification = "The serializer creates it.")]
    internal sealed class AsArray : JsonConverter<Converted>
    {
        public override Converted Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => new(JsonSerializer.Deserialize<string[]>(ref reader, options)![0]);

        public override void Write(
            Utf8JsonWriter writer,
            Converted value,
            JsonSerializerOptions options
        ) => JsonSerializer.Serialize<string[]>(writer, [value.Seed], options);
    }

    internal sealed class Extended
    {
        [Sensitive, JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    internal sealed record Box<T>(T Content, Box<T>? Next);

    internal sealed class FieldBox<T>
    {
        [JsonInclude]
        public T? Item;
    }

    internal sealed class Bag<T> : List<T>;
}

/// <summary>Functions that receive or return one generated type.</summary>
/// <param name="Json">JSON of a value that contains a secret.</param>
/// <param name="Add">Adds the functions to an app with the given name.</param>
internal sealed record Shape(string Json, Action<Hosting.IWaverlessBuilder, string> Add);
