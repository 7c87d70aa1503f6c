namespace Muster
{
    /// <summary>The result of Client.Check. It holds no password, so it can go to a help desk.</summary>
    public sealed class Diagnosis
    {
        internal Diagnosis(Native.DiagnosisStruct d)
        {
            Ok = d.Ok != 0;
            Step = Native.Text(d.Step);
            Code = (Code)d.Code;
            Remedy = Native.Text(d.Remedy);
            Summary = Native.Text(d.Summary);
            Report = Native.Text(d.Report);
        }

        /// <summary>An application would be served.</summary>
        public bool Ok { get; }

        /// <summary>If not, the step that fails, such as "tcp" or "quota".</summary>
        public string Step { get; }

        /// <summary>If the server refused, why.</summary>
        public Code Code { get; }

        /// <summary>The same as Code.</summary>
        public MusterError Error => (MusterError)Code;

        /// <summary>What helps with that step.</summary>
        public string Remedy { get; }

        /// <summary>The result in one sentence.</summary>
        public string Summary { get; }

        /// <summary>All steps of all addresses.</summary>
        public string Report { get; }

        public override string ToString() => Report;
    }
}
