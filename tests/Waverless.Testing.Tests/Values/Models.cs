using System.Collections.ObjectModel;
using System.Net.Mail;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Entities;

namespace Waverless.Testing.Values;

internal sealed record Money(decimal Amount, string Currency);

internal sealed class Tariff
{
    public readonly double Factor = 1.5;
    private static readonly TimeSpan Standard = TimeSpan.FromDays(14);
    private readonly int _limit = 5;

    public Tariff(decimal net)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(net);
        Net = net;
        Gross = Math.Round(net * 1.2m, 2);
        Unit = "kWh";
    }

    public decimal Net { get; }
    public decimal Gross { get; }
    public string Unit { get; }
    public decimal? Rate { get; } = 0.2m;
    public TimeSpan Term { get; } = Standard;
    public Money Fee { get; } = new(2, "EUR");
    public IReadOnlyList<string> Zones { get; } = ["north", "south"];
    public int Limit => _limit;
}

internal sealed record Draft(string Title)
{
    public Draft()
        : this("") { }

    public Draft(int origin)
        : this() => Origin = origin;

    public static int CurrentEdition { get; set; } = 1;

    public string FirstTitle { get; } = Title;
    public Guid Id { get; } = Guid.NewGuid();
    public int Year { get; } = DateTime.UtcNow.Year;
    public int Edition { get; } = CurrentEdition;
    public int Origin { get; } = 1;
    public int[] Scores { get; } = [1];
    public Dictionary<string, int> Words { get; } =
        new(StringComparer.OrdinalIgnoreCase) { ["a"] = 1 };
    public SortedSet<string> Tags { get; private set; } = new(StringComparer.OrdinalIgnoreCase);
}

internal sealed record Wallet(List<Money> Notes, string Owner)
{
    public Dictionary<string, Money> ByCurrency { get; } =
        Notes.ToDictionary(one => one.Currency, StringComparer.OrdinalIgnoreCase);
    public IReadOnlySet<char> Letters { get; } = Owner.ToHashSet();
    public ReadOnlyCollection<Money> View { get; } = Notes.AsReadOnly();
    public Stack<Money> Pile { get; } = new(Notes);
    public MailAddress Mail { get; } = new($"{Owner}@example.org");
    public IComparer<string> Order { get; } = StringComparer.Ordinal;
    public object Gate { get; } = new();

    [JsonConverter(typeof(LengthWriter))]
    public string Size { get; } = Owner;
}

internal sealed class LengthWriter : JsonConverter<string>
{
    public override string Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => throw new FormatException();

    public override void Write(
        Utf8JsonWriter writer,
        string value,
        JsonSerializerOptions options
    ) => writer.WriteNumberValue(value.Length);
}

internal sealed class Glossary : IJsonOnDeserialized
{
    public List<string> Terms { get; set; } = [];
    public Dictionary<string, int> Lengths { get; } = [];

    public void OnDeserialized() => Terms.ForEach(term => Lengths.Add(term, term.Length));
}

internal class Gadget
{
    public readonly SemaphoreSlim Slots = new(2);
    public Func<int>? Callback = () => 1;
    public CancellationToken Stopping = CancellationToken.None;

    public string Name { get; set; } = "";
}

internal sealed class GadgetForm : Gadget
{
    public int Pin { get; set; }
}

internal interface IChange;

internal sealed record Renamed : IChange;

internal sealed class Folder
{
    public Folder? Parent;
    public Type? Kind;
    public (int, int) Size;
    private readonly List<IChange> _changes = [];

    public Guid Id { get; } = Guid.NewGuid();
    public List<Folder> Children { get; set; } = [];
    public IReadOnlyList<IChange> Changes => _changes;

    public void Rename() => _changes.Add(new Renamed());
}

internal sealed class Chapter : IJsonOnDeserialized
{
    public Chapter? Parent;

    public List<Chapter> Parts { get; set; } = [];

    public void OnDeserialized() => Parts.ForEach(part => part.Parent = this);
}

[JsonDerivedType(typeof(Parcel), "parcel")]
internal record Freight(int Weight);

internal sealed record Parcel(int Weight) : Freight(Weight);

internal sealed record Pallet(int Weight, int Layers) : Freight(Weight);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record Weighed(int Weight);

[Entity("gauge_{Id}")]
internal partial class Gauge
{
#pragma warning disable IDE1006 // The name must differ from the property's only in case.
    public string id = "";
#pragma warning restore IDE1006
    public readonly SemaphoreSlim Slots = new(1);
    public Action? Changed = () => { };
    public double Ratio = double.NaN;
    private string? _note;

    public string Id
    {
        get => id;
        set => id = value;
    }
    public decimal Rate { get; } = 0.2m;
    public string Note => _note ?? throw new InvalidOperationException();

    public void Annotate() => _note = "a";
}

[Entity("purse_{Id}", Json = typeof(ModelJson))]
internal sealed partial record Purse(int Id, Wallet? Wallet, Gadget? Gadget, Folder? Folder = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Tariff))]
[JsonSerializable(typeof(Draft))]
[JsonSerializable(typeof(Glossary))]
[JsonSerializable(typeof(Chapter))]
[JsonSerializable(typeof(Purse))]
internal sealed partial class ModelJson : JsonSerializerContext;
