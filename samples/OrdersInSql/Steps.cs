namespace OrdersInSql;

/// <summary>Prints the steps of a check.</summary>
internal sealed class Steps
{
    private bool _passed = true;

    public void Show(string step, string found, string expected)
    {
        var isRight = found == expected;
        _passed &= isRight;
        Console.WriteLine($"{(isRight ? "ok  " : "FAIL")} {step}: {found}");
        if (!isRight)
        {
            Console.WriteLine($"     expected {expected}");
        }
    }

    /// <summary>Prints the result. Returns true if all steps passed.</summary>
    public bool Finish()
    {
        Console.WriteLine(_passed ? "All steps passed." : "A step failed.");
        return _passed;
    }
}
