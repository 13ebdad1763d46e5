using System.Collections.Concurrent;
using System.Reflection;
using Xunit.v3;

namespace Waverless.Shared;

/// <summary>
/// Declares warnings and errors that a test provokes in the log of a node. Any other warning or error
/// fails the test. A declared entry does not have to occur.
/// </summary>
/// <param name="ids">Event ids, usually from <see cref="LogId"/>.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
internal sealed class ExpectsLogAttribute(params int[] ids) : Attribute
{
    /// <summary>Declares the entries of injected faults, and further ids.</summary>
    public ExpectsLogAttribute(Faults faults, params int[] ids)
        : this([.. LogGroups.Of(faults), .. ids]) { }

    public IReadOnlyList<int> Ids => ids;
}

/// <summary>
/// Collects the warnings and errors of all nodes. A node belongs to the test, the class fixture or the
/// assembly fixture that created the node. Thread-safe.
/// </summary>
internal static class NodeLog
{
    private static readonly ConcurrentDictionary<string, LogScope> _scopes = new();
    private static readonly AsyncLocal<LogScope?> _owner = new();

    /// <summary>Scope of the nodes of assembly fixtures and collection fixtures.</summary>
    public static LogScope OfAssembly { get; } = new(null);

    /// <summary>Scope of the running test, or of the fixture that is being created.</summary>
    public static LogScope Current =>
        _owner.Value
        ?? TestContext.Current switch
        {
            { Test: IXunitTest test } => Of(test),
            { TestClass: IXunitTestClass testClass } => Of(testClass),
            _ => OfAssembly,
        };

    /// <summary>
    /// Does the same as <see cref="ExpectsLogAttribute"/> in a fixture or in a method that provokes the
    /// entries for many tests, for example by killing a node.
    /// </summary>
    public static void Expect(params IEnumerable<int> ids) => Current.Expect(ids);

    /// <summary>Declares the entries of injected faults, and further ids.</summary>
    public static void Expect(Faults faults, params IEnumerable<int> ids) =>
        Current.Expect([.. LogGroups.Of(faults), .. ids]);

    /// <summary>Starts a node that belongs to a fixture, during a test.</summary>
    public static async Task<T> StartInAsync<T>(LogScope fixture, Func<Task<T>> start)
    {
        _owner.Value = fixture;
        return await start();
    }

    public static LogScope Of(IXunitTest test) =>
        _scopes.GetOrAdd(
            test.UniqueID,
            _ =>
                Declare(
                    Of(test.TestCase.TestClass),
                    test.TestMethod.Method,
                    test.TestCase.TestClass.Class
                )
        );

    public static LogScope Of(IXunitTestClass testClass) =>
        _scopes.GetOrAdd(testClass.UniqueID, _ => Declare(OfAssembly, testClass.Class));

    private static LogScope Declare(LogScope parent, params MemberInfo[] members)
    {
        var scope = new LogScope(parent);
        scope.Expect(
            members
                .SelectMany(member => member.GetCustomAttributes<ExpectsLogAttribute>())
                .SelectMany(attribute => attribute.Ids)
        );
        return scope;
    }
}

/// <summary>The warnings and errors of the nodes of one test or fixture. Thread-safe.</summary>
/// <param name="parent">
/// Scope of the fixtures that this scope shares with others. Null for the assembly.
/// </param>
internal sealed class LogScope(LogScope? parent)
{
    /// <summary>Values of <c>LogLevel</c>, which not all test projects reference.</summary>
    private const int Warning = 3,
        Error = 4;

    private const int RecentMax = 300;
    private const int RecentCharsMax = 4000;

    /// <summary>
    /// Categories whose errors only repeat what the test gets anyway: the exception of a failed start,
    /// and the result of a health check.
    /// </summary>
    private static readonly (string Category, int Id)[] _repeated =
    [
        ("Microsoft.Extensions.Hosting.Internal.Host", 11),
        ("Microsoft.Extensions.Diagnostics.HealthChecks.DefaultHealthCheckService", 103),
    ];

    private readonly Lock _lock = new();
    private readonly HashSet<int> _expected = [];
    private readonly HashSet<string> _running = [];
    private readonly SortedDictionary<int, string> _firstEntries = [];

    /// <summary>The last entries of all levels, for the report of a failure.</summary>
    public ConcurrentQueue<string> Recent { get; } = new();

    public void Remember(string entry)
    {
        Recent.Enqueue(
            $"{DateTime.UtcNow:HH:mm:ss.fff} {entry.AsSpan(0, Math.Min(entry.Length, RecentCharsMax))}"
        );
        if (Recent.Count > RecentMax)
        {
            Recent.TryDequeue(out _);
        }
    }

    /// <summary>
    /// Allows entries. The fixtures' nodes may log them too, also after the test has ended, because a
    /// failed event is retried later.
    /// </summary>
    public void Expect(IEnumerable<int> ids)
    {
        lock (_lock)
        {
            _expected.UnionWith(ids);
        }

        parent?.Expect(ids);
    }

    /// <summary>Records whether a test is running that can use the nodes of this scope.</summary>
    public void SetRunning(string test, bool isRunning)
    {
        lock (_lock)
        {
            _ = isRunning ? _running.Add(test) : _running.Remove(test);
        }
    }

    /// <summary>
    /// Records an entry. Of other libraries only errors count, because their warnings are about the
    /// machine, such as Kestrel's warning about a slow thread pool.
    /// </summary>
    public void Add(string category, int level, int id, string text, Exception? exception)
    {
        Remember($"{category}[{id}]: {text} {exception?.GetType().Name}");
        var isOwn = category.StartsWith("Waverless", StringComparison.Ordinal);
        if (level < (isOwn ? Warning : Error) || _repeated.Contains((category, id)))
        {
            return;
        }

        lock (_lock)
        {
            if (!_expected.Contains(id) && !_firstEntries.ContainsKey(id))
            {
                var during = string.Concat(_running.Select(test => $"\n    during {test}"));
                _firstEntries[id] =
                    $"  {LogId.NameOf(id)} {category}[{id}]: {text}{during}\n{exception}".TrimEnd();
            }
        }
    }

    /// <summary>Fails if undeclared entries were recorded since the last call.</summary>
    public void Verify()
    {
        string[] entries;
        lock (_lock)
        {
            entries =
            [
                .. from entry in _firstEntries
                where !_expected.Contains(entry.Key)
                select entry.Value,
            ];
            _firstEntries.Clear();
        }

        if (entries.Length > 0)
        {
            Assert.Fail(
                "A node logged warnings or errors. Fix the cause, or add [ExpectsLog] to the test "
                    + $"if the test provokes them.\n{string.Join('\n', entries)}"
            );
        }
    }
}
