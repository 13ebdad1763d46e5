using Waverless.Apps;

namespace Waverless.Concurrency;

/// <summary>Work that counts together when guest threads are scarce.</summary>
/// <param name="Function">Function of the work. <c>default</c> for work that gets no spare threads.</param>
/// <param name="IsEvents">Whether the work is a drain, which waits for its slot on the thread.</param>
/// <param name="Depth">Number of guests on this node that wait for the work through HTTP requests.</param>
internal readonly record struct ThreadShare(
    FunctionAddress Function,
    bool IsEvents = false,
    int Depth = 0
);
