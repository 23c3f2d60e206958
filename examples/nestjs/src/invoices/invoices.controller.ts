import {
  BadRequestException,
  Body,
  Controller,
  Get,
  Post,
} from "@nestjs/common";
import { Invoice, InvoicesService } from "@app/invoices/invoices.service";
import { Jobs } from "@app/jobs/jobs";

@Controller("invoices")
export class InvoicesController {
  constructor(
    private readonly invoices: InvoicesService,
    private readonly jobs: Jobs,
  ) {}

  @Post()
  async create(@Body("customer") customer: unknown): Promise<Invoice> {
    if (typeof customer !== "string") {
      throw new BadRequestException("customer must be a string");
    }
    const invoice = await this.invoices.create(customer);
    await this.jobs.sendInvoice(invoice.id);
    return invoice;
  }

  @Get()
  list(): Promise<Invoice[]> {
    return this.invoices.list();
  }
}
