using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Values;

/// <summary>A private field keeps its value, or the write is refused.</summary>
public sealed class PrivateFieldTests : IAsyncLifetime
{
    private static readonly (string? Lost, Action<Account> Change)[] Changes =
    [
        ("_cents", one => one.Deposit(5)),
        ("_attemptsLeft", one => one.Lock()),
        ("_notes", one => one.Note("a")),
        ("_draft", one => one.Draft("a")),
        ("Level", one => one.Promote()),
        (null, one => one.Tags = ["a", "b"]),
        (null, one => one.GetHashCode()),
        (null, one => one.Raise()),
        ("_labels", one => one.Label("a")),
        ("_owner", one => one.Claim("ann")),
        ("_filter", one => one.Filter("a+")),
        ("_holder", one => one.Hold(isFree: false)),
        (null, one => one.Matches("a")),
        (null, one => one.Link()),
        (null, one => one.Settings = """{"a":[1]}"""),
    ];

    private WaverlessTestHost _host = null!;

    private IKvStore Store => _host.Store("a");

    public async ValueTask InitializeAsync() =>
        _host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/take", (Account account) => account.Id, f => f.Rpc().OnMessage())
                .AddFunction(
                    "a/marks",
                    (IReadOnlySet<int> marks) => marks.Count,
                    f => f.Rpc().OnMessage()
                )
                .AddFunction("a/list", (List<int> marks) => marks.Count, f => f.OnMessage())
                .AddWorkflow(
                    "a/flow",
                    (WorkflowContext _, Account account) => Task.FromResult(account.Id)
                )
        );

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public Task Every_channel_refuses_exactly_the_values_with_a_lost_field() =>
        Gen.Int[0, Changes.Length - 1]
            .Select(at => Changes[at])
            .Array[0, 3]
            .Seeded()
            .SampleAsync(
                async changes =>
                {
                    var account = new Account();
                    Array.ForEach(changes, one => one.Change(account));
                    var lost = changes.Select(one => one.Lost).OfType<string>().ToList();
                    foreach (var send in ChannelsOf(account))
                    {
                        var failure = await Record.ExceptionAsync(send);

                        Assert.Equal(lost.Count > 0, failure is not null);
                        Assert.True(
                            failure is null
                                || lost.Exists(name => failure.Message.Contains($"'{name}'")),
                            failure?.Message
                        );
                    }
                },
                iter: 40,
                threads: 1
            );

    [Fact]
    public async Task Children_that_their_parent_links_again_are_accepted()
    {
        var tree = new Branch { Children = [new() { Children = [new()] }, new()] };
        await Store.SetJsonAsync("tree", tree);

        tree.Children.Add(new());
        await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await Store.SetJsonAsync("tree", tree.Children[0])
        );
    }

    [Fact]
    public async Task A_value_that_its_receiver_cannot_create_is_refused_at_the_send()
    {
        IReadOnlySet<int> marks = new HashSet<int> { 1 };
        var jobs = _host.Services.GetRequiredService<IJobs>();

        var job = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await jobs.EnqueueJsonAsync("a/marks", marks)
        );
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await Store.EnqueueJsonAsync("marks", marks)
        );

        Assert.Contains("cannot be read back", job.Message);
        Assert.Equal(
            "1",
            (await jobs.WaitAsync(await jobs.EnqueueJsonAsync("a/list", marks)))!.Result?.Text
        );
    }

    [Fact]
    public async Task The_option_for_a_base_class_omits_only_its_own_fields()
    {
        var option = $"Waverless.SkipReadOnlyMembers.{typeof(Aggregate)}";
        var quote = new Quote();
        quote.Raise();
        var refusal = await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await Store.SetJsonAsync("quote", quote)
        );
        Assert.Contains($"'{option}'", refusal.Message);

        AppContext.SetSwitch(option, true);
        var invoice = new Invoice();
        invoice.Raise();
        await Store.SetJsonAsync("invoice", invoice);

        invoice.Pay();
        refusal = await Assert.ThrowsAsync<NotSupportedException>(async () =>
            await Store.SetJsonAsync("invoice", invoice)
        );
        Assert.Contains("'_payments'", refusal.Message);
    }

    private Func<Task>[] ChannelsOf(Account account) =>
        [
            () => _host.Invoke("a/take", account),
            async () =>
                await Store.SetJsonAsync(
                    "key",
                    new Dictionary<string, Account[]> { ["a"] = [new(), account] }
                ),
            async () => await Store.CommitAsync(new KvBatch().SetJson("key", account)),
            async () => await Store.EnqueueJsonAsync("take", account),
            async () => await Store.EnqueueJsonAsync<object>("take", account),
            async () => await Store.SaveAsync(account),
            async () => await Store.SaveAsync(new Bank(1, account)),
            async () =>
                await _host
                    .Services.GetRequiredService<IJobs>()
                    .EnqueueJsonAsync("a/take", account),
            async () =>
                await _host.Services.GetRequiredService<IWorkflows>().StartAsync("a/flow", account),
        ];

    private abstract class Aggregate
    {
        private readonly List<string> _pending = [];

        public int Id { get; set; }

        public void Raise() => _pending.Add("changed");
    }

    private sealed class Quote : Aggregate;

    private sealed class Invoice : Aggregate
    {
        private int _payments;

        public int Pay() => ++_payments;
    }

    private sealed class Branch
    {
        private Branch? _parent;

        public List<Branch> Children
        {
            get;
            set
            {
                field = value;
                value.ForEach(child => child._parent = this);
            }
        } = [];

        public bool HasParent() => _parent is not null;
    }
}

[Entity("account_{Id}")]
internal sealed partial class Account
{
    private readonly List<string> _notes = [];
    private readonly List<string> _raised = [];
    private readonly StringBuilder _draft = new();
    private readonly object _gate = new();
    private Dictionary<string, int> _positions = [];
    private decimal _cents;
    private int _attemptsLeft = 3;
    private int? _hash;
    private List<string>? _labels;
    private string? _owner;
    private string? _holder;
    private Regex? _filter;
    private Regex? _pattern;
    private Uri? _address;
    private JsonElement _parsed;

    public int Id { get; set; }

    public List<string> Tags
    {
        get;
        set
        {
            field = value;
            _positions = value.ToDictionary(tag => tag, value.IndexOf);
            _pattern = null;
        }
    } = [];

    public string? Settings
    {
        get;
        set
        {
            field = value;
            _parsed = value is null ? default : JsonElement.Parse(value);
        }
    }

    [JsonIgnore]
    public IReadOnlyList<string> Events => _raised;

    private int Level { get; set; }

    private List<string> Labels => _labels ??= [];

    private Uri Location => _address ??= new($"/accounts/{Id}", UriKind.Relative);

    private string Keeper => _holder ??= "nobody";

    public void Label(string text) => Labels.Add(text);

    public void Claim(string user) => _owner ??= user;

    public void Filter(string pattern) => _filter = new(pattern);

    public void Hold(bool isFree) => _holder = isFree ? null : "ann";

    public bool Matches(string text) => (_pattern ??= new(string.Join('|', Tags))).IsMatch(text);

    public Uri Link() => Location;

    public void Deposit(decimal cents) => _cents += cents;

    public void Lock() => _attemptsLeft = 0;

    public void Note(string text) => _notes.Add(text);

    public void Draft(string text) => _draft.Append(text);

    public void Promote() => Level++;

    public void Raise() => _raised.Add("changed");

    public string Describe() =>
        $"{_attemptsLeft} {_positions.Count} {_gate} {_filter} {_parsed} {Keeper}";

    public override int GetHashCode() => _hash ??= Id;

    public override bool Equals(object? obj) => ReferenceEquals(this, obj);
}

[Entity("bank_{Id}", Json = typeof(BankJson))]
internal sealed partial record Bank(int Id, Account Account);

[JsonSerializable(typeof(Bank))]
internal sealed partial class BankJson : JsonSerializerContext;
