using System.Text;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Splitting.Pairs;

/// <summary>Sends the lines of a .NET function piece by piece.</summary>
internal sealed class LineResponse : IDisposable
{
    private readonly FunctionContext _context;
    private readonly ResponseBody _body;

    public LineResponse(FunctionContext context)
    {
        _context = context;
        _body = new(context, PairLine.MediaType);
        context.ContentType = PairLine.MediaType;
    }

    /// <summary>The lines that are not yet sent.</summary>
    public PooledList<byte> Lines { get; } = new();

    public bool IsFull => Lines.Count >= PairLine.PieceBytes;

    /// <summary>Adds a line. Returns whether the lines must now be sent.</summary>
    public bool Add(string? line)
    {
        if (line is null || line.Contains('\n', StringComparison.Ordinal))
        {
            throw PairLine.Refuse(
                $"'{_context.Address}' returned a line that is null or contains a line feed. Omit the "
                    + "line feed, or return pairs, which can contain any text."
            );
        }

        Encoding.UTF8.GetBytes(line, Lines);
        Lines.Add(PairLine.End);
        return IsFull;
    }

    public async ValueTask SendAsync()
    {
        _context.NodeToken.ThrowIfCancellationRequested();
        if (Lines.Count > 0)
        {
            await _body.WriteAsync(Lines.Memory, _context.NodeToken);
            Lines.Clear();
        }
    }

    /// <summary>Writes all items of a sequence, and returns the function's result.</summary>
    /// <param name="items">A synchronous or asynchronous sequence.</param>
    /// <param name="add">Adds an item, and returns whether <paramref name="send"/> is due.</param>
    /// <param name="send">Sends everything that was added.</param>
    public async ValueTask<InvocationResult> WriteAsync<T>(
        object? items,
        Func<T, bool> add,
        Func<ValueTask> send
    )
    {
        if (items is IAsyncEnumerable<T> later)
        {
            await foreach (var item in later.WithCancellation(_context.CancellationToken))
            {
                if (add(item))
                {
                    await send();
                }
            }
        }
        else
        {
            using var rest =
                ((IEnumerable<T>?)items)?.GetEnumerator()
                ?? throw new InvalidOperationException(
                    "The function returned null; expected a sequence."
                );
            while (AddUntilDue(rest, add))
            {
                await send();
            }
        }

        await send();
        return _body.Result;
    }

    public void Dispose()
    {
        _body.Dispose();
        Lines.Dispose();
    }

    private static bool AddUntilDue<T>(IEnumerator<T> items, Func<T, bool> add)
    {
        while (items.MoveNext())
        {
            if (add(items.Current))
            {
                return true;
            }
        }

        return false;
    }
}
