using static Waverless.Workflows.StatementKind;

namespace Waverless.Workflows;

/// <summary>Generates a workflow. Each statement can occur in each kind of block.</summary>
internal sealed class ProgramGenerator(Random random)
{
    private const int DepthMax = 4;

    private static readonly StatementKind[] Simple = Weigh(
        (Step, 14),
        (InterruptibleStep, 5),
        (Call, 7),
        (Sleep, 5),
        (Wait, 8),
        (Write, 4),
        (StartDetached, 2),
        (Fail, 1),
        (Bug, 1)
    );

    private static readonly StatementKind[] Compound = Weigh(
        (Child, 3),
        (If, 1),
        (Loop, 2),
        (WhenAll, 3),
        (WhenAny, 1),
        (Unawaited, 2),
        (Race, 3),
        (RaceForResult, 3),
        (CatchAll, 4),
        (CatchCancellation, 1),
        (CatchFailure, 1),
        (Finally, 4),
        (Cleanup, 2),
        (OnFailure, 4)
    );

    private readonly int _size = random.Next(6, 40);

    // Some situations need many operations of one kind.
    private readonly StatementKind _frequent = random.GetItems([Step, Call, Wait], 1)[0];
    private int _count;

    public Statement[] Generate() => [.. Block(0), .. Block(0)];

    private static StatementKind[] Weigh(params (StatementKind Kind, int Weight)[] kinds) =>
        [.. kinds.SelectMany(one => Enumerable.Repeat(one.Kind, one.Weight))];

    private Statement Create(StatementKind kind, params Statement[][] blocks) =>
        new(kind, ++_count, blocks);

    private StatementKind Pick(params StatementKind[] kinds) => kinds[random.Next(kinds.Length)];

    private Statement[] Block(int depth) =>
        [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Next(depth + 1))];

    private Statement Next(int depth)
    {
        if (depth > DepthMax || _count > _size || random.Next(depth + 2) > 1)
        {
            // An endless loop is rare, because it throws 10,000 exceptions in each replay.
            return random.Next(500) == 0
                ? Create(EndlessRetry, [Create(Step)])
                : Create(random.Next(3) == 0 ? _frequent : Pick(Simple));
        }

        var kind = Pick(Compound);
        return kind switch
        {
            If => Create(kind, Block(depth), Block(depth)),
            WhenAll or WhenAny or Race or RaceForResult => Create(
                kind,
                [.. Enumerable.Range(0, random.Next(2, 4)).Select(_ => Block(depth))]
            ),
            CatchAll or CatchCancellation or CatchFailure => Create(
                kind,
                Block(depth),
                [.. Handler(depth), Create(If, Ending(), Ending())]
            ),
            Finally => Create(kind, Block(depth), Handler(depth)),
            _ => Create(kind, Block(depth)),
        };
    }

    private Statement[] Handler(int depth) =>
        random.Next(6) switch
        {
            0 => [],
            1 => Block(depth),
            _ => [Create(Cleanup, Block(depth))],
        };

    private Statement[] Ending() =>
        random.Next(2) == 0 ? [] : [Create(Pick(Rethrow, Rethrow, Rethrow, Fail, Fail, Bug))];
}
