using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

namespace Waverless.Testing.Values;

/// <summary>Objects that a type builds for itself still work after a read.</summary>
public sealed class BuiltMemberTests
{
    [Fact]
    public async Task A_lazy_value_is_computed_after_the_read()
    {
        var square = new Square { Side = 3 };
        Assert.Equal(9, square.Area.Value);

        var copy = await CopyAsync(square);

        Assert.False(copy.Area.IsValueCreated);
        Assert.Equal(9, copy.Area.Value);
    }

    [Fact]
    public async Task An_observable_collection_keeps_its_handler_and_repeats_no_event()
    {
        var copy = await CopyAsync(new Shelf { Items = { 1 } });

        copy.Items.Add(2);

        Assert.Equal([1, 2], copy.Items);
        Assert.Equal(2, copy.Edits);
    }

    [Fact]
    public async Task Other_collections_with_events_keep_their_handlers()
    {
        var copy = await CopyAsync(
            new Board
            {
                Bound = { 1 },
                Replaceable = { 2 },
                Derived = { 3 },
            }
        );

        copy.Bound.Add(4);
        copy.Replaceable.Add(5);
        copy.Derived.Add(6);

        Assert.Equal([1, 4, 2, 5, 3, 6], copy.Bound.Concat(copy.Replaceable).Concat(copy.Derived));
        Assert.Equal(6, copy.Edits);
    }

    [Fact]
    public async Task A_runtime_option_reads_a_type_as_System_Text_Json_does()
    {
        const string Stored =
            """{"lines":[1,2],"total":9,"fee":5,"events":["placed"],"state":"open"}""";
        AppContext.SetSwitch($"Waverless.SkipReadOnlyMembers.{typeof(Invoice)}", true);

        var read = await ReadAsync<Invoice>(Stored);

        Assert.Equivalent(
            JsonSerializer.Deserialize<Invoice>(Stored, JsonSerializerOptions.Web),
            read,
            strict: true
        );
        Assert.Equal((3, 0m), (read.Total, read.Fee));
    }

    [Fact]
    public async Task A_shared_collection_is_not_refilled()
    {
        Assert.Equal([1], (await ReadAsync<Shelf>("""{"shared":[1]}""")).Shared);
        Assert.Empty(new Shelf().Shared);

        var read = await ReadAsync<Views>("""{"wrapping":[1],"assigned":[2]}""");
        Assert.Equal([1, 2], read.Wrapping.Concat(read.Assigned));
        Assert.Empty(new Views().Assigned);
    }

    [Fact]
    public async Task Null_replaces_only_a_member_that_can_be_null()
    {
        var read = await ReadAsync<Shelf>("""{"items":null,"sizes":null,"labels":null}""");

        Assert.Empty(read.Items);
        Assert.Empty(read.Sizes);
        Assert.Null(read.Labels);
    }

    [Fact]
    public async Task A_builder_is_accepted_only_if_a_property_restores_its_text()
    {
        var memo = new Memo { Text = "a" };
        memo.Buffer.EnsureCapacity(100);
        Assert.Equal("a", (await CopyAsync(memo)).Text);

        memo.Buffer.Append('\t');
        await Assert.ThrowsAsync<NotSupportedException>(() => CopyAsync(memo));
    }

    private static async Task<T> CopyAsync<T>(T value)
    {
        await using var host = await WaverlessTestHost.StartAsync(_ => { });
        await host.Store("a").SetJsonAsync("key", value);
        return (await host.Store("a").GetJsonAsync<T>("key"))!;
    }

    private static async Task<T> ReadAsync<T>(string json)
    {
        await using var host = await WaverlessTestHost.StartAsync(_ => { });
        await host.Store("a").SetTextAsync("key", json);
        return (await host.Store("a").GetJsonAsync<T>("key"))!;
    }

    private sealed class Square
    {
        public Square() => Area = new(() => Side * Side);

        public Lazy<int> Area { get; }
        public int Side { get; set; }
    }

    private sealed class Shelf
    {
        private static readonly ObservableCollection<int> Common = [];

        public Shelf() => Items.CollectionChanged += (_, _) => Edits++;

        public Shelf(List<string>? labels)
            : this() => Labels = labels;

        public int Edits { get; private set; }
        public ObservableCollection<int> Items { get; } = [];
        public ObservableCollection<int> Shared { get; } = Common;
        public int[] Sizes { get; } = [];
        public List<string>? Labels { get; } = [];
    }

    private sealed class Board
    {
        public Board()
        {
            Bound.ListChanged += (_, _) => Edits++;
            Replaceable.CollectionChanged += (_, _) => Edits++;
            Derived.CollectionChanged += (_, _) => Edits++;
        }

        public int Edits { get; private set; }
        public BindingList<int> Bound { get; } = [];
        public ObservableCollection<int> Replaceable { get; private set; } = [];
        public Numbers Derived { get; } = [];
    }

    private sealed class Views
    {
        private static readonly ObservableCollection<int> Common = [];

        public Views() => Assigned = Common;

        public BindingList<int> Wrapping { get; } = new(Common);
        public ObservableCollection<int> Assigned { get; private set; } = [];
    }

    private sealed class Numbers : ObservableCollection<int>;

    private sealed class Invoice(List<int> lines)
    {
        private readonly List<string> _events = [];

        public List<int> Lines { get; } = lines;
        public int Total { get; } = lines.Sum();
        public decimal Fee { get; }
        public IReadOnlyList<string> Events => _events;
        public int State { get; private set; }
    }

    private sealed class Memo
    {
        public StringBuilder Buffer = new();

        public string Text
        {
            get => Buffer.ToString().Replace('\t', ' ');
            set => Buffer = new(value);
        }
    }
}
