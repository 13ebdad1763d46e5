using System.Collections.ObjectModel;
using System.Numerics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Workflows;
using static Waverless.Testing.Workflows.PayloadRuleTests;

namespace Waverless.Testing.Values;

/// <summary>A write is refused if its JSON would be read as another value.</summary>
public sealed class LossTests
{
    private static readonly Dictionary<string, Func<IKvStore, Task>> Omissions = new()
    {
        ["marker"] = Set<Status>(new Cancelled()),
        ["nested marker"] = Set(new Status[] { new Cancelled() }),
        ["flag and timestamp"] = Set(
            new Tracked
            {
                Name = "a",
                IsDirty = false,
                Touched = default,
            }
        ),
        ["events"] = Set(new Journal().With(one => one.Raise())),
        ["get-only buffer"] = Set(new Journal().With(one => one.Buffer.Append('a'))),
        ["flag of an entity"] = Save(
            new Tracked
            {
                Name = "a",
                IsDirty = false,
                Touched = default,
            }
        ),
        ["events of an entity"] = Save(new Tracked().Raise()),
    };

    private static readonly Dictionary<string, Func<IKvStore, Task>> Corruptions = new()
    {
        ["stack"] = Set(new Stack<int>([1, 2])),
        ["get-only stack"] = Set(new Journal().With(one => Array.ForEach([1, 2], one.Undo.Push))),
        ["hash in a get-only list"] = Set(new Journal { Users = { new("a") } }),
        ["hash after an omission"] = Set(((Status)new Cancelled(), new Hashed("a"))),
        ["opaque struct"] = Set(new Box<OpaqueId?>(new(1))),
        ["opaque struct from the constructor"] = Set(new Keyed(4)),
        ["big integer"] = Set(new Box<BigInteger>(5)),
        ["builder"] = Set(new Box<StringBuilder>(new("a"))),
        ["member of a collection"] = Set(new Page { Total = 3 }),
        ["private list"] = Set(new Journal().With(one => one.Write())),
        ["unreadable list"] = Set(new Journal(1)),
        ["setter of an entity"] = Save(new Tracked { Secret = "a" }),
        ["list of an entity"] = Save(new Tracked().Raise().Write()),
        ["bulk"] = async store =>
            await store.CommitManyAsync(["a"], (batch, key) => batch.SetJson(key, new Hashed(key))),
        ["batch"] = async store =>
            await store.CommitAsync(
                new KvBatch().SetJson<Status>("a", new Cancelled()).SetJson("b", new Hashed("a"))
            ),
    };

    [Fact]
    public async Task Omissions_and_corruptions_are_refused()
    {
        await using var host = await WaverlessTestHost.StartAsync(_ => { });

        await Assert.AllAsync(
            Omissions.Concat(Corruptions),
            one => Assert.ThrowsAsync<NotSupportedException>(() => one.Value(host.Store("a")))
        );
    }

    [Fact]
    public async Task A_workflow_refuses_a_batch_with_a_loss()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddWorkflow(
                "a/flow",
                (WorkflowContext flow, int _) =>
                {
                    flow.Write(new KvBatch().SetJson("key", new Status()));
                    var batch = new KvBatch().SetJson("key", new Hashed("a"));
                    return Task.FromResult(
                        Record.Exception(() => flow.Write(batch)) is NotSupportedException
                    );
                },
                f => f.Writes("key")
            )
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        var ended = await workflows.WaitAsync("a/flow", await workflows.StartAsync("a/flow", 0));

        Assert.True(ended!.Result!.Value.ReadJson<bool>());
    }

    private static Func<IKvStore, Task> Set<T>(T value) =>
        async store => await store.SetJsonAsync("key", value);

    private static Func<IKvStore, Task> Save(Tracked entity) =>
        async store => await store.SaveAsync(entity);

    private class Status;

    private sealed class Cancelled : Status;

    private sealed record Box<T>(T Value);

    private sealed record Keyed(int Number)
    {
        public OpaqueId Key { get; } = new(Number);
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed class Journal(params int[] rows)
    {
        private readonly List<string> _raised = [];
        private readonly List<string> _written = [];

        public Journal()
            : this([]) { }

        public IReadOnlyList<string> Events => _raised;
        public IReadOnlyList<string> Lines => _written;
        public ReadOnlyCollection<int> Rows { get; } = new(rows);
        public StringBuilder Buffer { get; } = new();
        public Stack<int> Undo { get; } = [];
        public List<Hashed> Users { get; } = [];

        public void Raise() => _raised.Add("a");

        public void Write() => _written.Add("a");

        public Journal With(Action<Journal> change)
        {
            change(this);
            return this;
        }
    }
}

[Entity("tracked_{Id}")]
internal sealed partial class Tracked
{
    private readonly List<string> _events = [];
    private readonly List<string> _lines = [];

    public int Id { get; set; }
    public bool IsDirty { get; set; }
    public DateTime Touched { get; set; }
    public string? Name
    {
        get;
        set => (field, IsDirty, Touched) = (value, true, DateTime.UtcNow);
    }
    public string? Secret
    {
        get;
        set => field = value is null ? null : $"hash of {value}";
    }
    public IReadOnlyList<string> Events => _events;
    public IReadOnlyList<string> Lines => _lines;

    public Tracked Raise()
    {
        _events.Add("a");
        return this;
    }

    public Tracked Write()
    {
        _lines.Add("a");
        return this;
    }
}
