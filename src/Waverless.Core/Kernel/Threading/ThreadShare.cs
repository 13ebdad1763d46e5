namespace Waverless.Concurrency;

/// <summary>Work that counts together when guest threads are scarce.</summary>
/// <remarks>Work with the <c>default</c> value gets no spare threads.</remarks>
/// <param name="App">Name of the app.</param>
/// <param name="Function">Name of the function.</param>
/// <param name="IsEvents">Whether the work is a drain, which waits for its slot on the thread.</param>
/// <param name="Depth">Number of guests on this node that wait for the work on other threads.</param>
internal readonly record struct ThreadShare(
    string App,
    string Function,
    bool IsEvents = false,
    int Depth = 0
);
