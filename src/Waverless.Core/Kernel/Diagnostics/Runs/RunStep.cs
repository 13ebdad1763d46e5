namespace Waverless.Diagnostics.Runs;

/// <summary>Invocations that ended within one time step.</summary>
/// <param name="Start">Start of the step in Unix seconds.</param>
/// <param name="Counts">Numbers of ended invocations.</param>
/// <param name="Process">Usage of the node's process. Default if it was not measured.</param>
internal readonly record struct RunStep(long Start, RunCounts Counts, ProcessLoad Process = default)
{
    /// <summary>Returns the combined statistics of this time step and another one.</summary>
    public RunStep With(in RunStep other)
    {
        var sum = new RunSum();
        sum.Add(Counts);
        sum.Add(other.Counts);
        return new RunStep(
            Start,
            sum.ToCounts(),
            new ProcessLoad(
                Math.Max(Process.Cpu, other.Process.Cpu),
                Math.Max(Process.MemoryBytes, other.Process.MemoryBytes),
                Math.Max(Process.Backlog, other.Process.Backlog)
            )
        );
    }
}
